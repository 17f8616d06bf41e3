using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>Accepts an append if all its records name schemas of the topic's subjects.</summary>
internal sealed class SchemaCheck(IServiceProvider services) : IAppendCheck
{
    // Resolved late, because the registry depends on the partitions.
    private ISchemaRegistry? Registry => field ??= services.GetService<ISchemaRegistry>();

    public bool AppliesTo(string topic, TopicSettings config) => config is not { KeySubjectStrategy: null, ValueSubjectStrategy: null };

    public Task<AppendReply>? TryAppend(ClientAppend append)
    {
        if (Registry is not { } registry)
        {
            return null;
        }
        var filter = new SchemaFilter(append.Topic, append.Config, registry.Current, registry.Parser);
        Task<AppendReply> appending = append.Log.Appends.AppendInlineAsync(append.Request, filter);
        return filter.Problem is null ? appending : null;
    }

    public Verdict Check(ClientAppend append)
    {
        if (Registry is not { } registry)
        {
            string problem = $"Topic '{append.Topic}' validates schemas, but this silo has no schema registry.";
            return new Verdict(AppendReply.Refused(ErrorCode.PolicyViolation, problem));
        }
        if (Check(append, registry.Current) is (var refusal, IsMiss: false))
        {
            return new Verdict(refusal);
        }
        // This silo may not have seen the schema yet. The sync begins now, so that waiting appends share it and timeouts do not add up.
        Task<AppendReply?> checking = SyncAndCheckAsync(append);
        return new Verdict(InTurn: () => new(checking));
    }

    private async Task<AppendReply?> SyncAndCheckAsync(ClientAppend append)
    {
        try
        {
            return Check(append, await Task.Run(Registry!.SyncAsync).ConfigureAwait(false)).Refusal;
        }
        catch (RegistryException failure)
        {
            return AppendReply.Refused(
                ErrorCode.RequestTimedOut,
                $"The schema registry is unavailable, so the records cannot be validated. Retry the request. Cause: {failure.Message}"
            );
        }
    }

    private (AppendReply? Refusal, bool IsMiss) Check(ClientAppend append, RegistryState state)
    {
        var filter = new SchemaFilter(append.Topic, append.Config, state, Registry!.Parser);
        var batches = new BatchSequence(append.Request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, append.Log.Appends.DecompressedBytesMax);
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
