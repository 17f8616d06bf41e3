namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>Reads a ZooKeeper transaction log. Each entry has a checksum, a length, a transaction and an end mark. Zeros follow.</summary>
internal static class LogFile
{
    private const byte EndMark = 0x42;

    /// <summary>Visits the transactions. Returns false if the server stopped in the middle of writing another one.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static bool Read(Stream file, Action<ReadOnlySpan<byte>> visit, CancellationToken stop)
    {
        var input = new JuteInput(file.Read);
        if (input.IsAtEnd)
        {
            return false;
        }
        input.ReadHeader("ZKLG"u8);
        while (!input.IsAtEnd)
        {
            stop.ThrowIfCancellationRequested();
            long position = input.Position;
            long checksum = input.ReadLong();
            int length = input.ReadInt();
            ReadOnlySpan<byte> entry = input.Take(length > 0 ? unchecked(length + 1) : length);
            if (entry is [.. var transaction, EndMark] && Adler32.Append(Adler32.Initial, transaction) == checksum)
            {
                visit(transaction);
                continue;
            }
            return entry is [] or [.., 0] && !EndsEarlier(entry, checksum) && input.SkipPadding()
                ? checksum == 0
                : throw new InvalidDataException($"The transaction at byte {position} is damaged.");
        }
        return true;
    }

    // A damaged length can reach over later transactions into the padding, which looks like an unfinished write.
    private static bool EndsEarlier(ReadOnlySpan<byte> entry, long checksum)
    {
        uint sum = Adler32.Initial;
        for (int i = 0; i < entry.Length; i++)
        {
            if (sum == checksum && entry[i] == EndMark)
            {
                return true;
            }
            sum = Adler32.Append(sum, entry.Slice(i, 1));
        }
        return false;
    }
}
