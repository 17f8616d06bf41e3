using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas;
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
        // The usual case: the log takes the append directly, and checks the ids while it validates the records.
        if (_entering.IsCompleted && log.Config is { FencePath: null, ZNodesPath: null })
        {
            var filter = new SchemaFilter(topic, log.Config, registry.Current, registry.Parser);
            Task<AppendReply> appending = log.AppendInlineAsync(request, filter);
            if (filter.Problem is null)
            {
                return appending;
            }
        }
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
        var filter = new SchemaFilter(topic, log.Config, state, registry.Parser);
        var batches = new BatchSequence(request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, log.DecompressedBytesMax);
            while (records.MoveNext(out RecordView record))
            {
                if (!filter.Accepts(record))
                {
                    return (AppendReply.Refused(ErrorCode.InvalidRecord, filter.Problem!.Message), filter.Problem.IsMiss);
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
}
