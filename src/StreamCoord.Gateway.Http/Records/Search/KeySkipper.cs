using System.Text;
using StreamCoord.Client;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Lets a search by key skip the offsets that the key index rules out. The scan still reads and tests each hit, so the index changes only
/// its speed. For one request; not thread-safe.
/// </summary>
/// <remarks>
/// A search also matches a key's readable text. The index is asked for all bytes that have this text without a schema. The bytes of a key
/// with a schema cannot be derived from it, so such a topic is scanned.
/// </remarks>
/// <param name="finder">A finder that does not retry.</param>
/// <param name="text">The key as the request gives it.</param>
/// <param name="topics">The topics that have an index.</param>
internal sealed class KeySkipper(KeyFinder finder, byte[] text, HashSet<string> topics)
{
    private static readonly ByteFormat[] Printed = [ByteFormat.Int32, ByteFormat.Int64, ByteFormat.Uuid, ByteFormat.Hex];

    private readonly byte[][] _keys = [text, .. Printed.Select(format => TryParse(format, text)).OfType<byte[]>()];
    private readonly HashSet<TopicPartition> _unavailable = [];

    public bool Applies(TopicPartition partition) => topics.Contains(partition.Topic) && !_unavailable.Contains(partition);

    /// <summary>Stops using a topic's index, because its keys have a schema.</summary>
    public void Exclude(string topic) => topics.Remove(topic);

    /// <summary>Advances a range to its next possible hit. Returns false if more may follow closely, so that a full fetch pays.</summary>
    public async Task<bool> SkipAsync(OffsetRange range, CancellationToken stop)
    {
        KeyPage[] pages;
        try
        {
            pages = await Task.WhenAll(
                _keys.Select(key =>
                    finder.ReadPageAsync(
                        range.Partition,
                        new KeyQuery(key)
                        {
                            From = range.From,
                            RecordsMax = 2,
                            IncludesUncommitted = true,
                        },
                        stop
                    )
                )
            );
        }
        catch (StreamCoordException)
        {
            // The scan works while the index is being built, and reports other failures itself.
            _unavailable.Add(range.Partition);
            return false;
        }
        Offset[] hits = [.. pages.SelectMany(page => page.Records).Select(record => record.Offset).Order()];
        range.From = hits is [var next, ..] ? Offset.Min(next, range.To) : range.To;
        return hits is not [var first, var second, ..] || second - first > RangeReader.FetchOffsetsMax;
    }

    private static byte[]? TryParse(ByteFormat format, byte[] text)
    {
        try
        {
            byte[] bytes = format.Parse(text);
            return Ascii.EqualsIgnoreCase(format.Print(bytes), text) ? bytes : null;
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            return null;
        }
    }
}
