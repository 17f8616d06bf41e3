using System.Text;
using StreamCoord.Log.Appending;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>A condition of one record in an append.</summary>
/// <param name="RecordIndex">The record's position in the append.</param>
/// <param name="Key">Its key; empty if the condition does not concern it.</param>
/// <param name="Condition">What must hold.</param>
internal sealed record RecordCondition(int RecordIndex, ReadOnlyMemory<byte> Key, AppendCondition Condition)
{
    public bool IsOfKey => Condition.Kind != ConditionKind.NextOffset;

    /// <summary>The last earlier record of the append with the same key, or null.</summary>
    public (int RecordIndex, bool HasValue)? Earlier { get; set; }

    /// <summary>What its writer knows of the record that it has read.</summary>
    public ConditionOrigin Origin { get; set; }
}

/// <summary>Finds the conditions of an append while its records are validated. Pure; for one append.</summary>
/// <param name="next">The filter that decides whether a record is accepted, or null.</param>
internal sealed class ConditionCollector(IRecordFilter? next) : IRecordFilter
{
    private const int QuotedBytesMax = 64;

    private List<RecordCondition>? _conditions;
    private int _recordCount;

    /// <summary>Set if a condition cannot be checked.</summary>
    public AppendReply? Refusal { get; private set; }

    public bool Accepts(in RecordView record)
    {
        if (record.HeaderCount > 0)
        {
            Collect(record);
        }
        _recordCount++;
        return next?.Accepts(record) != false;
    }

    /// <summary>Returns the conditions in record order, or null if there are none.</summary>
    public IReadOnlyList<RecordCondition>? Finish(AdmittedBatch[] batches, IReadOnlyList<ConditionOrigin>? origins)
    {
        if (_conditions is not null && origins is not null)
        {
            ILookup<int, ConditionOrigin> byIndex = origins.ToLookup(origin => origin.RecordIndex);
            _conditions.ForEach(condition => condition.Origin = byIndex[condition.RecordIndex].FirstOrDefault());
        }
        if (_conditions?.Exists(condition => condition is { IsOfKey: true, RecordIndex: > 0 }) == true)
        {
            FindEarlierRecords(_conditions, batches);
        }
        return _conditions;
    }

    private void Collect(in RecordView record)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Refusal is not null || !header.NameUtf8.SequenceEqual(AppendCondition.HeaderNameUtf8))
            {
                continue;
            }
            ReadOnlySpan<byte> value = header.Value.Span;
            if (!AppendCondition.TryParse(value, out AppendCondition condition))
            {
                string text = Encoding.UTF8.GetString(value[..Math.Min(value.Length, QuotedBytesMax)]);
                Refuse($"has the header {AppendCondition.HeaderName} with '{text}'. Use key-absent, key-offset=N or next-offset=N.");
            }
            else if (condition.Kind != ConditionKind.NextOffset && record.Key.IsNull)
            {
                Refuse($"has the condition {condition}, but no key. Give it one, or use next-offset=N.");
            }
            else if (_conditions?.Count == AppendCondition.PerAppendMax)
            {
                Refusal = AppendReply.Refused(ErrorCode.MessageTooLarge, "A batch can have 10,000 conditions. Send smaller batches.");
            }
            else
            {
                byte[] key = condition.Kind == ConditionKind.NextOffset ? [] : record.Key.Span.ToArray();
                (_conditions ??= []).Add(new RecordCondition(_recordCount, key, condition));
            }
        }
    }

    private void Refuse(string reason) =>
        Refusal = AppendReply.Refused(ErrorCode.InvalidRecord, $"Record {_recordCount} of the batch {reason}");

    private static void FindEarlierRecords(List<RecordCondition> conditions, AdmittedBatch[] batches)
    {
        var last = new Dictionary<ReadOnlyMemory<byte>, (int, bool)?>(KeyComparer.Instance);
        conditions.ForEach(condition => last[condition.Key] = null);
        (int index, int at) = (0, 0);
        foreach (AdmittedBatch batch in batches)
        {
            using var records = new RecordCursor(batch.Bytes);
            for (; at < conditions.Count && records.MoveNext(out RecordSlice record); index++)
            {
                for (; at < conditions.Count && conditions[at].RecordIndex == index; at++)
                {
                    conditions[at].Earlier = last[conditions[at].Key];
                }
                if (record.Key is { } key && last.ContainsKey(key))
                {
                    last[key] = (index, record.Value is not null);
                }
            }
        }
    }

    private sealed class KeyComparer : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public static readonly KeyComparer Instance = new();

        public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

        public int GetHashCode(ReadOnlyMemory<byte> obj)
        {
            var hash = new HashCode();
            hash.AddBytes(obj.Span);
            return hash.ToHashCode();
        }
    }
}
