using System.Buffers.Binary;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.Schemas.Registry;
using StreamCoord.Topics;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Reads the registry's topic into this silo's memory. Thread-safe.</summary>
internal sealed partial class SchemaTopic(IGrainFactory grains, ITopicNames names, SchemaOptions options, ILogger<SchemaTopic> logger)
{
    /// <summary>
    /// The header that marks this registry's records. It holds the topic id and the offset that the writer expected, so it does not match
    /// in a copy, or if another writer appended first.
    /// </summary>
    public const string WriterHeader = "streamcoord.writer";

    /// <summary>An optional second header, with the id of the command that the record was written for.</summary>
    public const string RetryHeader = "streamcoord.retry";

    // Guards the two tasks. One read runs at a time, and all callers that arrive meanwhile share the next.
    private readonly Lock _lock = new();
    private Task _reading = Task.CompletedTask;
    private Task<Position>? _queued;

    private volatile Position? _loaded;

    // The leader epoch before _loaded was read. Used only by the running read.
    private LeaderEpoch _epoch;

    /// <summary>Null until the topic has been read to its end once.</summary>
    public Position? Loaded => _loaded;

    public IPartitionGrain Leader => field ??= grains.GetGrain<IPartitionGrain>(new TopicPartition(options.Topic, 0).ToString());

    public InternalLog Log => field ??= new InternalLog(Leader, Fail);

    public ITopicGrain Topic => grains.GetGrain<ITopicGrain>(options.Topic);

    public static byte[] MarkOf(TopicId topicId, long offset)
    {
        byte[] mark = new byte[24];
        topicId.Value.TryWriteBytes(mark, bigEndian: true, out int length);
        BinaryPrimitives.WriteInt64BigEndian(mark.AsSpan(length), offset);
        return mark;
    }

    /// <summary>Reads everything that was committed before the call.</summary>
    public Task<Position> SyncAsync()
    {
        lock (_lock)
        {
            _reading = _queued ??= ReadAfterAsync(_reading);
            return _queued;
        }
    }

    public void Check(ErrorCode error, string? message) => Log.Check(error, message);

    // A failed call is passed on as it is: SchemaRegistry reports those of all its calls alike.
    private Exception Fail(ErrorCode error, string message, Exception? cause) =>
        cause
        ?? new RegistryException(
            error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge ? RegistryError.SchemaTooLarge : RegistryError.StoreFailed,
            $"The registry's topic '{options.Topic}' returned an error: {message}"
        );

    private async Task<Position> ReadAfterAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _queued = null;
        }
        TopicId? topicId = names.FindId(options.Topic) ?? await FindIdAsync();
        LeaderEpoch epoch = names.Describe(options.Topic)?.Partitions[0].Epoch ?? _epoch;
        // An unclean election or a mirror's resync may have replaced records that were already read.
        bool isReplaced = UncleanEpochs.IsBetween(_epoch, epoch);
        Position at =
            _loaded is { } known && known.TopicId == topicId && !isReplaced
                ? known
                : new Position(topicId, Offset.Zero, new RegistryState());
        if (topicId is { } id)
        {
            await foreach (LogChunk chunk in Log.ReadAsync(at.Next))
            {
                RegistryState state =
                    chunk.IsReset ? new RegistryState()
                    : chunk.Batches.IsEmpty ? at.State
                    : at.State.Copy();
                Log.Visit(chunk, (in _, in record) => Apply(state, id, record));
                at = new Position(id, chunk.Next, state);
            }
        }
        _epoch = epoch;
        return _loaded = at;
    }

    // This silo's list of topics can lag the silo that created the topic.
    private async Task<TopicId?> FindIdAsync()
    {
        TopicReply reply = await Topic.Describe();
        Check(reply.Error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.None : reply.Error, reply.Message);
        return reply.Topic?.TopicId;
    }

    private void Apply(RegistryState state, TopicId topicId, in RecordView record)
    {
        RecordHeaders headers = record.Headers;
        state.HasOtherWriter = !headers.MoveNext() || !headers.Current.Value.Span.SequenceEqual(MarkOf(topicId, record.Offset.Value));
        state.HasOwnRecords |= !state.HasOtherWriter;
        if (!state.HasOtherWriter && headers.MoveNext() && headers.Current.Value.Span is { Length: 16 } retryId)
        {
            state.NoteWritten(new Guid(retryId));
        }
        RegistryRecord? parsed = null;
        try
        {
            parsed = RegistryRecord.Parse(record.Key.Span, record.Value.Span);
            if (parsed.HasLostRace(record.Offset.Value))
            {
                LogLostRace(logger, record.Offset, options.Topic, parsed.ExpectedOffset);
                return;
            }
            state.NoteSpelling(parsed, record.Key.Span);
            state.Apply(parsed, record.TimestampMs);
        }
        catch (Exception failure) when (failure is JsonException or RegistryException)
        {
            LogSkipped(logger, record.Offset, options.Topic, failure.Message);
            // Clients may have cached its id, so no other schema gets it.
            if (parsed?.Value is RecordValue { Id: { } id })
            {
                state.Reserve(SubjectNames.ContextOf(parsed.Key.Subject ?? ""), id);
            }
        }
    }

    [LoggerMessage(7600, LogLevel.Error, "The schema registry skipped the record at offset {Offset} of '{Topic}': {Reason}")]
    private static partial void LogSkipped(ILogger logger, Offset offset, string topic, string reason);

    [LoggerMessage(
        7602,
        LogLevel.Warning,
        "The schema registry skipped the record at offset {Offset} of '{Topic}', as Redpanda does, because it was written for offset "
            + "{Expected}. If the topic was copied with other offsets, use 'streamcoord schemas import' instead."
    )]
    private static partial void LogLostRace(ILogger logger, Offset offset, string topic, long? expected);

    /// <summary>The state before an offset. The topic id is null while the topic does not exist.</summary>
    internal sealed record Position(TopicId? TopicId, Offset Next, RegistryState State);
}
