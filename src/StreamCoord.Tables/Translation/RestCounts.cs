using System.Collections.Immutable;
using System.Runtime.InteropServices;
using StreamCoord.Tables.Decoding;

namespace StreamCoord.Tables.Translation;

/// <summary>Counts the values that one commit keeps in <c>kafka_rest</c>, by field. Not thread-safe.</summary>
internal sealed class RestCounts
{
    // For each reason. Any record can bring new names, and they are stored in the table's znode.
    private const int FieldsMax = 20;

    private readonly Dictionary<(string Path, RestReason Reason), (long Rows, int Partition, long Offset)> _fields = [];

    /// <summary>The rows with any such value.</summary>
    public int Rows { get; private set; }

    public void Add(RestWriter rest, int partition, Offset offset)
    {
        Rows += rest.Notes.Count > 0 ? 1 : 0;
        foreach ((string, RestReason Reason) note in rest.Notes)
        {
            if (note.Reason != RestReason.NoColumn || _fields.Count < 50 * FieldsMax || _fields.ContainsKey(note))
            {
                ref (long Rows, int, long) counted = ref CollectionsMarshal.GetValueRefOrAddDefault(_fields, note, out _);
                counted = (counted.Rows + 1, partition, offset.Value);
            }
        }
    }

    /// <summary>Returns the most recent fields, and of those the most frequent.</summary>
    public ImmutableArray<RestField> AddTo(IEnumerable<RestField> earlier, long nowMs) =>
        [
            .. _fields
                .Select(each => new RestField(each.Key.Path, each.Key.Reason, each.Value.Rows, nowMs)
                {
                    Partition = each.Value.Partition,
                    Offset = each.Value.Offset,
                })
                .Concat(earlier)
                .GroupBy(each => (each.Path, each.Reason), (_, same) => same.First() with { Rows = same.Sum(each => each.Rows) })
                .OrderByDescending(each => (each.AtMs, each.Rows))
                .GroupBy(each => each.Reason)
                .SelectMany(same => same.Take(FieldsMax)),
        ];
}
