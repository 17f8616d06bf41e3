using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Encryption;

/// <summary>Encrypts and decrypts streams of any length. They are not bound to a name, because users rename archives. Stateless.</summary>
internal static class ArchiveCipher
{
    /// <summary>If the input fails, the output lacks its last chunk, so no reader takes it for complete.</summary>
    public static async Task EncryptAsync(EncryptionKey key, Stream input, Stream output, CancellationToken stop)
    {
        (byte[] plain, byte[] chunk) = (new byte[ChunkCipher.ChunkBytes], new byte[ChunkCipher.SealedChunkBytes]);
        using ChunkCipher cipher = Envelope.Write(key, "", Envelope.UnknownSize, chunk);
        await output.WriteAsync(chunk.AsMemory(0, Envelope.SizeBytes), stop);
        for ((long number, int count) = (0, plain.Length); count == plain.Length; number++)
        {
            count = await input.ReadAtLeastAsync(plain, plain.Length, throwOnEndOfStream: false, stop);
            await output.WriteAsync(chunk.AsMemory(0, cipher.Seal(number, plain.AsSpan(0, count), chunk)), stop);
        }
    }

    /// <summary>Writes each chunk once it is authenticated. Copies a plain archive unchanged, and then returns false.</summary>
    /// <exception cref="InvalidDataException">The archive was changed or truncated.</exception>
    /// <exception cref="MissingKeyException">Its key is not among the keys.</exception>
    public static async Task<bool> DecryptAsync(KeyRing keys, string name, Stream input, Stream output, CancellationToken stop)
    {
        (byte[] plain, byte[] chunk) = (new byte[ChunkCipher.ChunkBytes], new byte[ChunkCipher.SealedChunkBytes]);
        Memory<byte> start = chunk.AsMemory(0, Envelope.SizeBytes);
        start = start[..await input.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, stop)];
        if (Envelope.Parse(start.Span) is not { } envelope)
        {
            await output.WriteAsync(start, stop);
            await input.CopyToAsync(output, stop);
            return false;
        }
        using ChunkCipher cipher = envelope.Open(keys.Require(envelope.KeyId, name), "");
        for ((long number, int count) = (0, chunk.Length); count == chunk.Length; number++)
        {
            count = await input.ReadAtLeastAsync(chunk, chunk.Length, throwOnEndOfStream: false, stop);
            if (!cipher.TryOpen(number, chunk.AsSpan(0, count), plain))
            {
                throw new InvalidDataException($"Its encrypted chunk {number} was changed or truncated.");
            }
            await output.WriteAsync(plain.AsMemory(0, count - ChunkCipher.TagBytes), stop);
        }
        return true;
    }
}
