#!/usr/bin/python
"""Runs a verb of hb. In check mode, it shows the verb's plan.

argv: the verb with its operands and options.
early: in check mode, an earlier task would have changed something that this verb needs, so a refusal is no failure.
"""

import json

from ansible.module_utils.basic import AnsibleModule


class Unlogged(AnsibleModule):
    def log(self, msg, log_args=None):
        """Keep the options out of the system log, because one may have a password."""


def main():
    options = {"argv": {"type": "list", "elements": "str", "required": True}, "early": {"type": "bool", "default": False}}
    module = Unlogged(options, supports_check_mode=True)
    _, out, err = module.run_command(["hb", *module.params["argv"], "--json", "-n" if module.check_mode else "-y"], expand_user_and_vars=False)
    try:
        result = json.loads(out)
    except ValueError:
        module.fail_json(msg=err, invocation={})
    lines = [line for d in result["diff"] for line in [d["file"] + ":", *d["lines"]]] + result["plan"]
    facts = {"changed": result["changed"], "diff": {"prepared": "\n".join(lines)}, "stdout_lines": result["output"], "invocation": {}}
    if result["result"] == "refused" and module.check_mode and module.params["early"]:
        facts.update(changed=True, diff={"prepared": "hb %s has no plan until the earlier tasks have run: %s" % (result["verb"], result["error"])})
    elif result["exit_code"] != 0:
        module.fail_json(msg=result.get("error", ""), **facts)
    for line in result["output"]:
        if line.startswith("Warning: "):
            module.warn(line[len("Warning: "):])
    module.exit_json(**facts)


if __name__ == "__main__":
    main()
