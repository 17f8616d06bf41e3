using System.Collections.Immutable;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Quorum.State;

/// <summary>
/// The replicated state machine: tables of text rows, as of a log index. It does not interpret the rows, so silos of different versions
/// compute the same state. Immutable.
/// </summary>
internal sealed record StoreState(long Index, ImmutableDictionary<string, ImmutableDictionary<string, Row>> Tables)
{
    // Holds the index of the last deletion for each of a fixed number of buckets. That index stands in for an absent row's revision.
    private const string Deletions = "deletions";
    private const int DeletionBuckets = 256;

    // A reader that has missed more writes reads everything.
    private const int RecentWritesMax = 4_096;

    // The rows that were last written or deleted, oldest first. It has all writes after the index _recentAfter. Only in memory.
    private ImmutableList<(long Index, string Table, string Key)> _recent = [];
    private long _recentAfter = Index;

    public static StoreState Empty { get; } = new(0, []);

    /// <summary>The write after which no transaction applies.</summary>
    public static Write Seal { get; } = new("store", "sealed", "");

    public bool IsSealed() => Find(Seal.Table, Seal.Key) is not null;

    public ImmutableDictionary<string, Row> RowsOf(string table) => Tables.GetValueOrDefault(table) ?? [];

    public Row? Find(string table, string key) => RowsOf(table).GetValueOrDefault(key);

    public bool Accepts(Transaction transaction) =>
        !IsSealed() && transaction.Writes.All(write => RevisionOf(write) <= transaction.ReadIndex);

    /// <summary>Lists the rows that were written or deleted after an index, newest first. Null if that is no longer known.</summary>
    public IEnumerable<(string Table, string Key)>? ListWrittenAfter(long index) =>
        index < _recentAfter || index > Index
            ? null
            : Enumerable
                .Range(1, _recent.Count)
                .Select(fromEnd => _recent[^fromEnd])
                .TakeWhile(write => write.Index > index)
                .Select(write => (write.Table, write.Key));

    /// <summary>Returns the state at the next index.</summary>
    public StoreState Apply(IEnumerable<Write> writes)
    {
        StoreState next = this with { Index = Index + 1 };
        foreach ((string table, string key, string? value) in writes)
        {
            next = value is null
                ? next.With(table, next.RowsOf(table).Remove(key)).Set(Deletions, BucketOf(table), "")
                : next.Set(table, key, value);
            next._recent = next._recent.Add((next.Index, table, key));
        }
        if (next._recent.Count - RecentWritesMax is > 0 and var excess)
        {
            (next._recentAfter, next._recent) = (next._recent[excess - 1].Index, next._recent.RemoveRange(0, excess));
        }
        return next;
    }

    private static string BucketOf(string table) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes(table)) % DeletionBuckets}";

    private long RevisionOf(Write write) => (Find(write.Table, write.Key) ?? Find(Deletions, BucketOf(write.Table)))?.Revision ?? 0;

    private StoreState Set(string table, string key, string value) => With(table, RowsOf(table).SetItem(key, new Row(value, Index)));

    private StoreState With(string table, ImmutableDictionary<string, Row> rows) =>
        this with
        {
            Tables = rows.IsEmpty ? Tables.Remove(table) : Tables.SetItem(table, rows),
        };
}

/// <summary>A value and the log index at which it was written.</summary>
internal sealed record Row(string Value, long Revision);
