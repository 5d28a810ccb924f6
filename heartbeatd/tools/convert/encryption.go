package convert

// encrypted records that the source encrypts its cluster traffic. Corosync never starts in clear text, hence require.
func (in *intake) encrypted(what string, at Place) { in.ours("encrypt", "require", what, at) }

// totemEncryption converts secauth and crypto_cipher.
func (in *intake) totemEncryption(totem Settings) {
	if s, ok := totem.Find("crypto_cipher"); ok && s.Value != "none" {
		in.encrypted("crypto_cipher", s.At)
	} else if s, _ := totem.Find("secauth"); s.On() {
		in.encrypted("secauth", s.At)
	}
}

func (w *writer) encryption() {
	if s, ok := w.c.Ours.Find("encrypt"); ok {
		w.ext = append(w.ext, line{text: "encrypt " + s.Value, note: s.What, what: s.What, at: s.At})
	}
}
