using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// One request's pass over the selected records, ordered by topic, partition and offset. The end offsets are fixed before it begins. Not
/// thread-safe.
/// </summary>
internal sealed class RecordScan(
    HttpContext context,
    IReadOnlyList<OffsetRange> ranges,
    RecordFilter filter,
    RangeReader reader,
    ScanLimit limit,
    KeySkipper? skipper,
    CancellationToken stopping
)
{
    private int _index;
    private string? _undecodedProblem;
    private long _lastReadBytes;
    private long _skipped;

    public bool IsComplete => _index == ranges.Count;

    /// <summary>The place of the first record that might match but could not be decoded, or null.</summary>
    public string? FirstUndecoded { get; private set; }

    /// <summary>Whether such a record may still follow.</summary>
    public bool MayFindUndecoded => filter.Decodes && !IsComplete;

    public RecordDecoder Decoder { get; } = new(context);

    /// <summary>The partition that is being read.</summary>
    public TopicPartition Partition => ranges[_index].Partition;

    /// <inheritdoc cref="OffsetRange.Transaction"/>
    public string? Transaction => ranges[_index].Transaction;

    public IReadOnlyList<OffsetRange> Ranges => ranges;

    /// <summary>The partition count of each topic.</summary>
    public required IReadOnlyDictionary<string, int> PartitionCounts { get; init; }

    /// <summary>Names partitions whose range ends early, at an open transaction.</summary>
    public required IReadOnlyList<string> Withheld { get; init; }

    /// <summary>Includes the record that is being visited.</summary>
    public ScanTally Tally { get; private set; }

    public SearchProgress Progress =>
        IsComplete
            ? Describe(Tally)
            : Describe(Tally) with
            {
                Remaining = ranges.Skip(_index).Sum(range => range.Count),
                Covered = $"Searched up to offset {ranges[_index].From} in partition {Partition.Partition} of topic '{Partition.Topic}'.",
                Next = new ScanCursor(Partition, ranges[_index].From).ToString(),
            };

    /// <summary>The progress of a search that is complete.</summary>
    public SearchProgress Describe(ScanTally tally) =>
        new(tally.Searched, 0, "Searched all selected records.", null)
        {
            Skipped = _skipped,
            Undecoded = tally.Undecoded,
            IsPartial = tally.Undecoded > 0 || Withheld.Count > 0,
            Warnings = [.. Withheld, .. filter.Warnings, .. tally.Warn($"{FirstUndecoded}. {_undecodedProblem}")],
        };

    /// <summary>Refuses a request whose result would look whole without the <see cref="Withheld"/> records.</summary>
    public void RequireWhole()
    {
        if (Withheld is [var first, ..])
        {
            throw new RequestException(GatewayErrors.Unavailable($"{first} Retry when it has ended, or select only earlier offsets."));
        }
    }

    /// <summary>Passes on the matches of one fetch. If records are unreadable, throws and moves the position past them.</summary>
    public async Task StepAsync(RecordVisitor visit)
    {
        OffsetRange range = ranges[_index];
        if (range.Failure is { } failure)
        {
            _index++;
            throw new RequestException(failure);
        }
        await ReadAsync(range, visit);
        _index += range.Count == 0 ? 1 : 0;
    }

    /// <summary>Like <see cref="StepAsync"/>, for a caller that reads parts of the ranges in its own order.</summary>
    public async Task ReadAsync(OffsetRange range, RecordVisitor visit)
    {
        await limit.PassAsync(_lastReadBytes, context.RequestAborted);
        if (stopping.IsCancellationRequested)
        {
            throw new RequestException(GatewayErrors.Unavailable("The silo is stopping. Continue on another silo, or after its restart."));
        }
        string topic = range.Partition.Topic;
        context.RequireTopic(AclOperation.Read, topic);
        int expectedCount = await SkipAsync(range);
        if (range.Count == 0)
        {
            _lastReadBytes = 0;
            return;
        }
        using var key = new SearchedPart(Decoder, topic, isKey: true);
        using var value = new SearchedPart(Decoder, topic, isKey: false);
        _lastReadBytes = await reader.ReadAsync(
            range,
            record =>
                filter.PlainlyLacksText(record) ? Pass()
                : Decoder.PrepareAsync(topic, record) is { IsCompleted: false } prepared ? FilterAfterAsync(prepared, record)
                : FilterAsync(record),
            context.RequestAborted,
            expectedCount
        );

        ValueTask<bool> Pass()
        {
            Tally += new ScanTally(1, 0);
            return new(true);
        }

        ValueTask<bool> FilterAsync(in RecordSlice record)
        {
            if (skipper?.Applies(range.Partition) == true)
            {
                key.MoveTo(record);
                if (key.HasSchema)
                {
                    skipper.Exclude(topic);
                }
            }
            bool? isMatch = filter.Matches(record, key, value);
            Tally += new ScanTally(1, isMatch is null ? 1 : 0);
            if (isMatch is null && FirstUndecoded is null)
            {
                _undecodedProblem = value.Problem ?? key.Problem ?? "Its value is not a JSON object or array.";
                FirstUndecoded = $"offset {record.Offset} in partition {range.Partition.Partition} of '{topic}'";
            }
            return isMatch == true ? visit(record) : new(true);
        }

        async ValueTask<bool> FilterAfterAsync(Task prepared, RecordSlice record)
        {
            await prepared;
            return await FilterAsync(record);
        }
    }

    // Returns the number of offsets worth fetching. The first batch is always read, because it shows whether the keys have a schema.
    private async ValueTask<int> SkipAsync(OffsetRange range)
    {
        if (skipper?.Applies(range.Partition) != true)
        {
            return RangeReader.FetchOffsetsMax;
        }
        if (range.FirstTimestampMs is null)
        {
            return 1;
        }
        Offset from = range.From;
        bool isSparse = await skipper.SkipAsync(range, context.RequestAborted);
        _skipped += range.From - from;
        Tally += new ScanTally(range.From - from, 0);
        return isSparse ? 1 : RangeReader.FetchOffsetsMax;
    }
}
