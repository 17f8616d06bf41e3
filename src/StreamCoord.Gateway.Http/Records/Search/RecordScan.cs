using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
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
    CancellationToken stopping
)
{
    private int _index;
    private long _searched;
    private long _lastReadBytes;

    public bool IsComplete => _index == ranges.Count;

    public RecordDecoder Decoder { get; } = new(context);

    /// <summary>The partition that is being read.</summary>
    public TopicPartition Partition => ranges[_index].Partition;

    public SearchProgress Progress =>
        IsComplete
            ? new SearchProgress(_searched, 0, "Searched all selected records.", null)
            : new SearchProgress(
                _searched,
                ranges.Skip(_index).Sum(range => range.Count),
                $"Searched up to offset {ranges[_index].From} in partition {Partition.Partition} of topic '{Partition.Topic}'.",
                new ScanCursor(Partition, ranges[_index].From).ToString()
            );

    /// <summary>Passes on the matches of one fetch. If records are unreadable, throws and moves the position past them.</summary>
    public async Task StepAsync(RecordVisitor visit)
    {
        await limit.PassAsync(_lastReadBytes, context.RequestAborted);
        if (stopping.IsCancellationRequested)
        {
            throw new RequestException(GatewayErrors.Unavailable("The silo is stopping. Continue on another silo, or after its restart."));
        }
        OffsetRange range = ranges[_index];
        context.RequireTopic(AclOperation.Read, range.Partition.Topic);
        if (range.Failure is { } failure)
        {
            _index++;
            throw new RequestException(failure);
        }
        _lastReadBytes = await reader.ReadAsync(
            range,
            record =>
            {
                _searched++;
                Task prepared = Decoder.PrepareAsync(range.Partition.Topic, record);
                return prepared.IsCompleted ? FilterAsync(record) : FilterAfterAsync(prepared, record);
            },
            context.RequestAborted
        );
        _index += range.Count == 0 ? 1 : 0;

        ValueTask<bool> FilterAsync(in RecordSlice record) =>
            filter.Matches(record, Decoder, range.Partition.Topic) ? visit(record) : new(true);

        async ValueTask<bool> FilterAfterAsync(Task prepared, RecordSlice record)
        {
            await prepared;
            return await FilterAsync(record);
        }
    }
}
