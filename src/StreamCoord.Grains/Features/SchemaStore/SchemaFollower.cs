using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Keeps this silo's copy current, so that it can answer while the topic has no leader. Idle until the topic exists.</summary>
internal sealed partial class SchemaFollower(
    SchemaTopic topic,
    SchemaLedger ledger,
    TopicImages images,
    ReplicaRegistry replicas,
    SchemaOptions options,
    TimeProvider time,
    ILogger<SchemaFollower> logger
) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Short, because a stopping silo waits for a fetch that it has passed on to the leader.</summary>
    private const int WaitMs = 2_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public void Participate(ISiloLifecycle lifecycle) =>
        images.Created += created =>
        {
            if (created == options.Topic)
            {
                Task.Run(() => FollowAsync(images.FindId(created), replicas.HandingOver)).Ignore();
            }
        };

    // Ends when it has seen that this topic was deleted.
    private async Task FollowAsync(TopicId? followed, CancellationToken stopping)
    {
        bool isRecorded = false;
        while (followed is not null && !stopping.IsCancellationRequested)
        {
            try
            {
                SchemaTopic.Position at = await topic.SyncAsync();
                if (at.TopicId != followed)
                {
                    return;
                }
                if (!isRecorded)
                {
                    // The writer records later changes. This covers a topic that an earlier version wrote.
                    await ledger.RecordAsync(followed.Value, at.State);
                    isRecorded = at.State.HasOwnRecords;
                }
                await AwaitRecordsAsync(followed.Value, at.Next, stopping);
            }
#pragma warning disable CA1031 // Retried. Requests that need the topic report the same failure.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                LogRetries(logger, failure.Message);
                await Task.Delay(RetryDelay, time, stopping);
            }
        }
    }

    private async Task AwaitRecordsAsync(TopicId topicId, Offset next, CancellationToken stopping)
    {
        // The leader waits without reading, so that the log can close and an idle silo can return its memory.
        while (replicas.TryFind(topicId, 0) is { IsLeading: true, IsRemoved: false } own && own.Log.HighWatermark <= next)
        {
            stopping.ThrowIfCancellationRequested();
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(WaitMs), time);
            await own
                .Log.Reads.WaitForRecordsAsync(next, limit.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
        FetchReply reply = await topic.Leader.Fetch(new FetchRequest(next, 1, WaitMs));
        reply.Data.Dispose();
        topic.Check(reply.Error, reply.Message);
    }

    [LoggerMessage(7601, LogLevel.Debug, "The schema registry could not read its topic; retrying: {Reason}")]
    private static partial void LogRetries(ILogger logger, string reason);
}
