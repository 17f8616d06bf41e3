using System.Security.Cryptography;

namespace StreamCoord.Grains.Encryption;

/// <summary>A key for backups and the tier. Immutable.</summary>
internal sealed class EncryptionKey(byte[] secret)
{
    public const int IdBytes = 8;

    /// <summary>Public, and derived from the secret, so that a wrong key never has the id of the right one.</summary>
    public string Id { get; } = Convert.ToHexStringLower(HMACSHA256.HashData(secret, "streamcoord key id"u8), 0, IdBytes);

    public ReadOnlySpan<byte> Secret => secret;

    public static EncryptionKey Generate() => new(RandomNumberGenerator.GetBytes(ChunkCipher.KeyBytes));
}
