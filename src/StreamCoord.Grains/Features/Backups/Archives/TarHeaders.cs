using System.Buffers;
using System.Formats.Tar;
using System.IO.Pipelines;

namespace StreamCoord.Grains.Backups;

/// <summary>Bounds the extended headers of a tar entry, because <see cref="TarReader"/> allocates whatever size they declare.</summary>
internal static class TarHeaders
{
    private const int BlockBytes = 512;
    private const int SizeAt = 124;
    private const int SizeDigits = 12;
    private const int TypeAt = 156;

    /// <summary>The headers of a backup's entry take three blocks.</summary>
    private const int HeadersBytesMax = 16 * BlockBytes;

    /// <summary>Checks the headers of the next entry without consuming them.</summary>
    /// <param name="archive">The archive, at the end of an entry's data or at its start.</param>
    /// <param name="previousBytes">The size of that data, which determines the padding.</param>
    /// <param name="stop">Cancels the read.</param>
    /// <exception cref="InvalidDataException">The headers are too large.</exception>
    public static async Task CheckNextAsync(PipeReader archive, long previousBytes, CancellationToken stop)
    {
        ReadOnlySequence<byte> ahead = (await archive.ReadAtLeastAsync(HeadersBytesMax, stop)).Buffer;
        byte[] bytes = ahead.Slice(0, Math.Min(ahead.Length, HeadersBytesMax)).ToArray();
        archive.AdvanceTo(ahead.Start);
        for (long at = Pad(previousBytes) - previousBytes; at + BlockBytes <= bytes.Length && IsExtension(bytes[at + TypeAt]); )
        {
            long sizeBytes = ParseSize(bytes.AsSpan((int)at + SizeAt, SizeDigits));
            at += BlockBytes + Pad(sizeBytes);
            if (at + BlockBytes > HeadersBytesMax)
            {
                throw new InvalidDataException($"A tar header declares {sizeBytes} bytes of attributes, more than a backup has.");
            }
        }
    }

    private static bool IsExtension(byte type) =>
        (TarEntryType)type
            is TarEntryType.ExtendedAttributes
                or TarEntryType.GlobalExtendedAttributes
                or TarEntryType.LongPath
                or TarEntryType.LongLink;

    private static long Pad(long sizeBytes) => (sizeBytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    private static long ParseSize(ReadOnlySpan<byte> field)
    {
        long size = 0;
        foreach (byte digit in field.Trim(" \0"u8))
        {
            size = digit is >= (byte)'0' and <= (byte)'7'
                ? (size * 8) + digit - '0'
                : throw new InvalidDataException("The size in a tar header is not an octal number.");
        }
        return size;
    }
}
