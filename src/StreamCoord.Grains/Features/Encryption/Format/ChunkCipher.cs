using System.Buffers.Binary;
using System.Security.Cryptography;

namespace StreamCoord.Grains.Encryption;

/// <summary>The chunks of one message in C2SP's chunked encryption, variant Cobblestone-256. Not thread-safe.</summary>
internal sealed class ChunkCipher : IDisposable
{
    public const int KeyBytes = 32;
    public const int SaltBytes = 24;
    public const int CommitmentBytes = 32;
    public const int ChunkBytes = 16_384;
    public const int TagBytes = 16;
    public const int SealedChunkBytes = ChunkBytes + TagBytes;

    private const int NonceBytes = 12;

    private readonly AesGcm _aes;
    private readonly byte[] _baseNonce;
    private readonly byte[] _nonce;

    public ChunkCipher(ReadOnlySpan<byte> key, ReadOnlySpan<byte> salt, ReadOnlySpan<byte> context)
    {
        Span<byte> derived = stackalloc byte[KeyBytes + NonceBytes + CommitmentBytes];
        HKDF.Expand(HashAlgorithmName.SHA512, Pad(key), derived, [.. Label, .. salt, .. context]);
        _aes = new AesGcm(derived[..KeyBytes], TagBytes);
        _baseNonce = derived.Slice(KeyBytes, NonceBytes).ToArray();
        _nonce = [.. _baseNonce];
        Commitment = derived[^CommitmentBytes..].ToArray();
        CryptographicOperations.ZeroMemory(derived);
    }

    /// <summary>Identifies the key, the salt and the context. A reader compares it before it opens a chunk.</summary>
    public byte[] Commitment { get; }

    private static ReadOnlySpan<byte> Label => "c2sp.org/chunked-encryption@v1+AEAD_AES_256_GCM\0"u8;

    /// <summary>Returns the size of all chunks of a message. The last is never full, which reveals a truncation.</summary>
    public static long SealedSizeOf(long plainBytes) => plainBytes + (((plainBytes / ChunkBytes) + 1) * TagBytes);

    /// <summary>Encrypts a chunk, and returns the number of bytes written.</summary>
    public int Seal(long number, ReadOnlySpan<byte> plain, Span<byte> target)
    {
        _aes.Encrypt(NonceOf(number), plain, target[..plain.Length], target.Slice(plain.Length, TagBytes));
        return plain.Length + TagBytes;
    }

    /// <summary>Decrypts a chunk. Returns false if it was changed, moved or truncated.</summary>
    public bool TryOpen(long number, ReadOnlySpan<byte> chunk, Span<byte> target)
    {
        if (chunk.Length < TagBytes)
        {
            return false;
        }
        try
        {
            _aes.Decrypt(NonceOf(number), chunk[..^TagBytes], chunk[^TagBytes..], target[..(chunk.Length - TagBytes)]);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => _aes.Dispose();

    // .NET's HKDF refuses a key that is shorter than the hash. HMAC pads its key with zeros, so the result is the same.
    private static byte[] Pad(ReadOnlySpan<byte> key) => [.. key, .. new byte[SHA512.HashSizeInBytes - KeyBytes]];

    private byte[] NonceOf(long number)
    {
        const int CounterAt = NonceBytes - sizeof(long);
        long counter = BinaryPrimitives.ReadInt64BigEndian(_baseNonce.AsSpan(CounterAt)) ^ number;
        BinaryPrimitives.WriteInt64BigEndian(_nonce.AsSpan(CounterAt), counter);
        return _nonce;
    }
}
