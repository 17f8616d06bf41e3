namespace StreamCoord.Grains.Encryption;

/// <summary>A silo's key file. Immutable.</summary>
/// <param name="Keys">What it had at startup; empty without a file.</param>
/// <param name="Reload">Reads it again, or throws <see cref="IOException"/>; null without a file.</param>
internal sealed record EncryptionSetup(KeyRing Keys, Func<Task<KeyRing>>? Reload);
