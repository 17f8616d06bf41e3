using System.Globalization;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Client.Producing;

/// <summary>Estimates the encoded size of a record. Stateless.</summary>
internal static class RecordSize
{
    private const int HeaderPrefixBytesMax = 10;

    /// <summary>An upper bound of the size, in bytes.</summary>
    public static long Max(in OutgoingRecord record, ReadOnlySpan<RecordHeader> headers)
    {
        long sizeBytes = RecordBatchBuilder.RecordSizeBytesMax(record.Key?.Length ?? 0, record.Value?.Length ?? 0);
        foreach (RecordHeader header in headers)
        {
            sizeBytes += HeaderPrefixBytesMax + Encoding.UTF8.GetByteCount(header.Name) + (header.Value?.Length ?? 0);
        }
        return sizeBytes;
    }

    /// <summary>Begins the message about records that are too large.</summary>
    public static string Describe(long sizeBytes, int recordCount) =>
        recordCount == 1
            ? string.Create(CultureInfo.InvariantCulture, $"The record needs up to {sizeBytes} bytes")
            : string.Create(CultureInfo.InvariantCulture, $"The {recordCount} records of the write need up to {sizeBytes} bytes together");
}
