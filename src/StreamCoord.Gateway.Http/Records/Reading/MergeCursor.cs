using System.Buffers.Text;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Where a merged page ended. Holds the position in every partition if that fits in a URL. Otherwise the positions are looked up by the
/// last record's time, which is exact if timestamps ascend within each partition.
/// </summary>
/// <param name="TimestampMs">The last record's timestamp.</param>
/// <param name="Index">The index of its partition among those listed.</param>
/// <param name="Position">The position in that partition.</param>
/// <param name="Positions">The positions in all listed partitions, or none.</param>
internal sealed record MergeCursor(long TimestampMs, int Index, Offset Position, IReadOnlyList<Offset> Positions)
{
    private const int SizeBytesMax = 2_048;

    public static MergeCursor Parse(string text)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(Base64Url.DecodeFromChars(text)));
            (long timestampMs, int index, long position) = (Next(), checked((int)Next()), Next());
            List<Offset> positions = [];
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                positions.Add(new Offset(Next()));
            }
            return new MergeCursor(timestampMs, index, new Offset(position), positions);

            long Next() => reader.Read7BitEncodedInt64() is >= 0 and var number ? number : throw new FormatException();
        }
        catch (Exception failure) when (failure is FormatException or EndOfStreamException or OverflowException)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("The cursor is not valid. Use 'next' of the previous page."));
        }
    }

    /// <summary>A partition that was added after the cursor has only newer records, so its position is 0.</summary>
    public async Task<Offset> FindPositionAsync(RangeReader reader, int index, OffsetRange log, CancellationToken stop) =>
        Positions.Count > 0 ? Positions.ElementAtOrDefault(index)
        : index == Index ? Position
        : await reader.FindTimeAsync(log, TimestampMs, isAfter: index < Index, stop);

    public override string ToString()
    {
        long[] numbers = [Math.Max(0, TimestampMs), Index, Position.Value, .. Positions.Select(offset => offset.Value)];
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        Array.ForEach(numbers, writer.Write7BitEncodedInt64);
        return bytes.Length <= SizeBytesMax ? Base64Url.EncodeToString(bytes.ToArray()) : (this with { Positions = [] }).ToString();
    }
}
