using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Grains.Encryption;

/// <summary>The header of an encrypted object or archive, as docs/internals/encryption.md defines it. Immutable.</summary>
internal sealed class Envelope
{
    public const int SizeBytes = CommitmentAt + ChunkCipher.CommitmentBytes;

    /// <summary>The <see cref="PlainBytes"/> of an archive, which is streamed.</summary>
    public const long UnknownSize = -1;

    private const byte Version = 1;
    private const int VersionAt = 7;
    private const int KeyIdAt = 8;
    private const int PlainBytesAt = KeyIdAt + EncryptionKey.IdBytes;
    private const int CrcAt = PlainBytesAt + sizeof(long);
    private const int SaltAt = CrcAt + sizeof(uint);
    private const int CommitmentAt = SaltAt + ChunkCipher.SaltBytes;

    private readonly byte[] _bytes;

    private Envelope(byte[] bytes) => _bytes = bytes;

    public string KeyId => Convert.ToHexStringLower(_bytes.AsSpan(KeyIdAt, EncryptionKey.IdBytes));

    /// <summary>The size of the content. Only <see cref="Open"/> authenticates it.</summary>
    public long PlainBytes => BinaryPrimitives.ReadInt64BigEndian(_bytes.AsSpan(PlainBytesAt));

    private static ReadOnlySpan<byte> Magic => "SCCRYPT"u8;

    /// <summary>Writes a header with a new salt, and returns the cipher for the chunks after it.</summary>
    public static ChunkCipher Write(EncryptionKey key, string name, long plainBytes, Span<byte> target)
    {
        Magic.CopyTo(target);
        target[VersionAt] = Version;
        Convert.FromHexString(key.Id).CopyTo(target[KeyIdAt..]);
        BinaryPrimitives.WriteInt64BigEndian(target[PlainBytesAt..], plainBytes);
        BinaryPrimitives.WriteUInt32BigEndian(target[CrcAt..], Crc32C.Compute(target[..CrcAt]));
        RandomNumberGenerator.Fill(target[SaltAt..CommitmentAt]);
        ChunkCipher cipher = CreateCipher(key, name, target);
        cipher.Commitment.CopyTo(target[CommitmentAt..]);
        return cipher;
    }

    /// <summary>Reads the first bytes of an object or archive. Returns null if it is not encrypted.</summary>
    /// <exception cref="InvalidDataException">The header is damaged.</exception>
    /// <exception cref="IOException">It has a newer format.</exception>
    public static Envelope? Parse(ReadOnlySpan<byte> start)
    {
        if (!start.StartsWith(Magic))
        {
            return null;
        }
        // Without the checksum, a damaged id would look like a missing key, and the object would never be repaired.
        if (start.Length < SizeBytes || BinaryPrimitives.ReadUInt32BigEndian(start[CrcAt..]) != Crc32C.Compute(start[..CrcAt]))
        {
            throw new InvalidDataException("Its encryption header was changed or truncated.");
        }
        return start[VersionAt] == Version
            ? new Envelope(start[..SizeBytes].ToArray())
            : throw new IOException($"The encryption has version {start[VersionAt]}. Use the newer build that wrote it.");
    }

    /// <summary>Returns the cipher for the chunks.</summary>
    /// <exception cref="InvalidDataException">The header was changed, or written for another name.</exception>
    public ChunkCipher Open(EncryptionKey key, string name)
    {
        ChunkCipher cipher = CreateCipher(key, name, _bytes);
        if (!CryptographicOperations.FixedTimeEquals(cipher.Commitment, _bytes.AsSpan(CommitmentAt)))
        {
            cipher.Dispose();
            throw new InvalidDataException("Its encryption header was changed, or belongs to another object.");
        }
        return cipher;
    }

    private static ChunkCipher CreateCipher(EncryptionKey key, string name, ReadOnlySpan<byte> header) =>
        new(key.Secret, header[SaltAt..CommitmentAt], [.. header[..SaltAt], .. Encoding.UTF8.GetBytes(name)]);
}
