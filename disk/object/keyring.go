package object

// Keyring holds the 256-bit keys of tier.encryption.key.file. The first encrypts, and all decrypt. If it is empty,
// objects are written without encryption.
type Keyring [][32]byte
