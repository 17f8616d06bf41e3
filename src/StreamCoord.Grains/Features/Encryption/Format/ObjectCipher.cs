namespace StreamCoord.Grains.Encryption;

/// <summary>Encrypts whole objects, and decrypts ranges of them. Stateless.</summary>
internal static class ObjectCipher
{
    private const int ChunkBytes = ChunkCipher.ChunkBytes;
    private const int SealedChunkBytes = ChunkCipher.SealedChunkBytes;

    public static long StoredSizeOf(long plainBytes) => Envelope.SizeBytes + ChunkCipher.SealedSizeOf(plainBytes);

    /// <summary>Writes <see cref="StoredSizeOf"/> bytes.</summary>
    public static void Encrypt(EncryptionKey key, string name, ReadOnlySpan<byte> plain, Span<byte> target)
    {
        using ChunkCipher cipher = Envelope.Write(key, name, plain.Length, target);
        for (int number = 0, written = Envelope.SizeBytes; number <= plain.Length / ChunkBytes; number++)
        {
            ReadOnlySpan<byte> rest = plain[(number * ChunkBytes)..];
            written += cipher.Seal(number, rest[..Math.Min(rest.Length, ChunkBytes)], target[written..]);
        }
    }

    /// <summary>Returns where the chunks of a range are stored. A range at the end includes the last chunk, even an empty one.</summary>
    public static (long Position, int SizeBytes) Locate(long position, int sizeBytes, long plainBytes)
    {
        long end = position + sizeBytes;
        long endChunk = end == plainBytes ? (end / ChunkBytes) + 1 : (end + ChunkBytes - 1) / ChunkBytes;
        long from = position / ChunkBytes * SealedChunkBytes;
        long to = Math.Min(endChunk * SealedChunkBytes, ChunkCipher.SealedSizeOf(plainBytes));
        return (Envelope.SizeBytes + from, checked((int)(to - from)));
    }

    /// <summary>Fills the target from the chunks that <see cref="Locate"/> has named for it.</summary>
    /// <exception cref="InvalidDataException">A chunk was changed.</exception>
    public static void Decrypt(ChunkCipher cipher, ReadOnlySpan<byte> chunks, long position, Span<byte> target)
    {
        Span<byte> edge = stackalloc byte[ChunkBytes];
        int skipped = (int)(position % ChunkBytes);
        for (long number = position / ChunkBytes; !chunks.IsEmpty; number++, skipped = 0)
        {
            ReadOnlySpan<byte> chunk = chunks[..Math.Min(chunks.Length, SealedChunkBytes)];
            int wanted = Math.Min(target.Length, ChunkBytes - skipped);
            if (!cipher.TryOpen(number, chunk, wanted == ChunkBytes ? target : edge))
            {
                throw new InvalidDataException($"Its encrypted chunk {number} was changed.");
            }
            if (wanted < ChunkBytes)
            {
                edge.Slice(skipped, wanted).CopyTo(target);
            }
            chunks = chunks[chunk.Length..];
            target = target[wanted..];
        }
    }
}
