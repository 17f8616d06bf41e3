using StreamCoord.Grains.SchemaStore;
using StreamCoord.Grains.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// A resync of the registry's topic replaces this cluster's schemas with the source's. Records that stay here name their schemas by id, and
/// would then be read with other schemas, or with none. So this check comes first.
/// </summary>
internal sealed class RegistryResync(KafkaCluster cluster, MirrorServices services)
{
    private const int FetchBytesMax = 1024 * 1024;

    /// <exception cref="MirrorException">Records here may need a schema that the source lacks.</exception>
    public async Task RequireSafeAsync(RemoteTopic registry, IEnumerable<string> mirroredTopics, CancellationToken stop)
    {
        var here = new RegistryState();
        string? problem = await services.Attempts.TryAsync(async () => here = await services.Registry.SyncAsync());
        MirrorException.ThrowIfFailed(problem is null ? ErrorCode.None : ErrorCode.RequestTimedOut, problem);
        bool hasOwnTopics = await HasOtherTopicsAsync([.. mirroredTopics, registry.Name]);
        if (
            here.All.Any()
            && FindNeeded(here, await ReadAsync(registry.Partitions[0], stop), mirroredTopics, hasOwnTopics) is [_, ..] subjects
        )
        {
            throw new MirrorException(
                ErrorCode.PolicyViolation,
                $"Nothing was changed, because the source lacks schemas of {MirrorFindings.Quote(subjects)}. Records here that use them "
                    + "would be read with other schemas. If you no longer need those records, remove the schemas with "
                    + "'streamcoord schemas delete', and then again with --permanent. "
                    + $"If the source's records have no schema ids, exclude '{registry.Name}'."
            );
        }
    }

    // After a failover, the old cluster can have a last schema of a mirrored topic that was never copied. That one may go, because the
    // records that use it are truncated too, and the failover has skipped its id. A subject need not be named after its topic,
    // but if all topics here are mirrored, no other topic can use it.
    private static string[] FindNeeded(RegistryState here, RegistryState source, IEnumerable<string> mirroredTopics, bool hasOwnTopics)
    {
        HashSet<string> mirrored = [.. mirroredTopics.SelectMany(topic => (string[])[$"{topic}-key", $"{topic}-value"])];
        return [.. here.All.Where(IsNeeded).Select(version => version.Subject).Distinct().Order(StringComparer.Ordinal)];

        bool IsNeeded(SchemaVersion version) =>
            source.WithId(version.Context, version.Id) is var theirs
            && (hasOwnTopics || !theirs.IsEmpty)
            && (
                theirs.Any(other => !other.HasContentOf(version))
                || !(theirs.Any(other => other.Subject == version.Subject) || mirrored.Contains(SubjectNames.Split(version.Subject).Name))
            );
    }

    // Reads the tree, because the list in memory can be behind or not loaded. A deleted topic counts while it can return.
    private async Task<bool> HasOtherTopicsAsync(string[] mirrored)
    {
        await services.Tree.SyncAsync();
        IReadOnlyList<string> topics = await services.Tree.ListAsync(TopicPaths.Topics);
        bool hasOthers = topics.Except(mirrored).Any(topic => !topic.EndsWith(SavedTail.Suffix, StringComparison.Ordinal));
        foreach (string id in await services.Deleted.ListAsync())
        {
            hasOthers |= await services.Deleted.FindAsync(id) is { State: DeletionState.Kept or DeletionState.Returning };
        }
        return hasOthers;
    }

    private async Task<RegistryState> ReadAsync(RemotePartition partition, CancellationToken stop)
    {
        var copy = new RegistryCopy();
        Offset next = (await cluster.ListOffsetsAsync([partition], OffsetTimestamps.Earliest, stop))[partition.Name];
        Offset end = (await cluster.ListOffsetsAsync([partition], OffsetTimestamps.Latest, stop))[partition.Name];
        while (next < end)
        {
            RemoteRecords fetched = await cluster.FetchBatchAsync(partition, next, stop, FetchBytesMax);
            if (fetched.Error != ErrorCode.None)
            {
                throw new KafkaClientException(fetched.Error, KafkaClientException.Describe(fetched.Error, "fetch the schemas"));
            }
            FetchedBatches batches = FetchedBatches.Read(fetched.Bytes).From(next);
            if (batches.Bytes.IsEmpty)
            {
                throw new KafkaClientException(
                    ErrorCode.CorruptMessage,
                    batches.IsOldFormat ? FetchedBatches.OldFormatProblem : $"The source's schemas cannot be read at offset {next}."
                );
            }
            copy.Take(batches.Bytes.Span);
            next = batches.Next;
        }
        return copy.State;
    }
}
