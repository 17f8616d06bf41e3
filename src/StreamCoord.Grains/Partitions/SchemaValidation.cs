using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Passes on a partition's appends if all their records name schemas of the topic's subjects. Thread-safe. While an append waits for the
/// registry, later ones queue behind it, so that they reach the log in call order.
/// </summary>
internal sealed class SchemaValidation(
    string topic,
    PartitionLog log,
    ISchemaRegistry registry,
    Func<AppendRequest, Task<AppendReply>> next
)
{
    private readonly Lock _gate = new();

    // The last queued append; each one waits for the previous. Written under _gate.
    private volatile Task _entering = Task.CompletedTask;

    public Task<AppendReply> AppendAsync(AppendRequest request)
    {
        (AppendReply? refusal, bool isMiss) = Check(request, registry.Current);
        if (refusal is not null && !isMiss)
        {
            return Task.FromResult(refusal);
        }
        if (refusal is null && _entering.IsCompleted)
        {
            return next(request);
        }
        // Begun before queueing, so that waiting appends share a sync and their timeouts do not add up.
        Task<AppendReply?> verdict = isMiss ? SyncAndCheckAsync(request) : Task.FromResult(refusal);
        lock (_gate)
        {
            Task<Task<AppendReply>> entering = EnterAsync(_entering, verdict, request);
            _entering = entering;
            return entering.Unwrap();
        }
    }

    private static SubjectProblem? Check(SubjectCheck? check, in RecordView record)
    {
        if (check is null || (check.IsKey ? record.Key : record.Value) is not { IsNull: false } data)
        {
            return null;
        }
        NullableBytes header = record.HeaderCount == 0 ? default : record.Headers.FindLast(SchemaId.HeaderOf(check.IsKey));
        return check.Check(header.IsNull ? data.Span : header.Span);
    }

    // The outer task completes when the append is passed on or refused.
    private async Task<Task<AppendReply>> EnterAsync(Task before, Task<AppendReply?> verdict, AppendRequest request)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        return await verdict.ConfigureAwait(false) is { } refusal ? Task.FromResult(refusal) : next(request);
    }

    private async Task<AppendReply?> SyncAndCheckAsync(AppendRequest request)
    {
        try
        {
            return Check(request, await Task.Run(registry.SyncAsync).ConfigureAwait(false)).Refusal;
        }
        catch (RegistryException failure)
        {
            return AppendReply.Refused(
                ErrorCode.RequestTimedOut,
                $"The schema registry is unavailable, so the records cannot be validated. Retry the request. Cause: {failure.Message}"
            );
        }
    }

    private (AppendReply? Refusal, bool IsMiss) Check(AppendRequest request, RegistryState state)
    {
        SubjectCheck? keys = CheckOf(state, log.Config.KeySubjectStrategy, isKey: true);
        SubjectCheck? values = CheckOf(state, log.Config.ValueSubjectStrategy, isKey: false);
        var batches = new BatchSequence(request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, log.DecompressedBytesMax);
            while (records.MoveNext(out RecordView record))
            {
                SubjectProblem? ofKey = Check(keys, record);
                if ((ofKey ?? Check(values, record)) is { } problem)
                {
                    string part = $"the {(ofKey is null ? "value" : "key")} of record {record.OffsetDelta} in the batch";
                    string message = $"Topic '{topic}' validates schemas and refused {part}. {problem.Message}";
                    return (AppendReply.Refused(ErrorCode.InvalidRecord, message), problem.IsMiss);
                }
            }
            if (records.Problem != BatchProblem.None)
            {
                return (AppendReply.Refused(records.Problem.ToErrorCode(), records.Problem.Describe()), false);
            }
        }
        // The log refuses bytes that are not whole batches.
        return (null, false);
    }

    private SubjectCheck? CheckOf(RegistryState state, string? strategy, bool isKey) =>
        strategy is null ? null : new SubjectCheck(state, registry.Parser, topic, isKey, SubjectStrategies.OfClass(strategy));
}
