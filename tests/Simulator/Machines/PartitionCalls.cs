using StreamCoord.Grains.Partitions;
using StreamCoord.Log;
using StreamCoord.Simulator.Checks;

namespace StreamCoord.Simulator.Machines;

/// <summary>Routes a silo's calls to a partition's leader, as its grain does, and shows the results to the partition's checks.</summary>
internal sealed class PartitionCalls(Cluster cluster, SimulatedSilo silo, PartitionCheck check)
{
    private TopicPartition Name => new("simulated", check.Partition);

    public Task<AppendReply> AppendAsync(AppendRequest request)
    {
        // The log writes offsets into the bytes, and may use them after the caller has given up.
        var data = new RecordData(request.Data.Bytes.ToArray());
        return CallAsync(isRead: false, AppendReply.Refused, async (leader, replica) =>
        {
            if ((replica.CheckAppend(request.Acks) ?? replica.CheckConfigured()) is var (error, message))
            {
                return AppendReply.Refused(error, message);
            }
            AppendReply reply = await replica.Log.AppendInlineAsync(request with { Data = data });
            if (reply.Error == ErrorCode.None && request.Acks == RequiredAcks.All && leader.Process.IsAlive)
            {
                check.Acknowledged(data.Bytes.Span);
            }
            return reply;
        });
    }

    /// <summary>Appends as a client does, through the topic's checks and conditions.</summary>
    public Task<AppendReply> ProduceAsync(byte[] batch) =>
        CallAsync(isRead: false, AppendReply.Refused, (leader, replica) =>
            leader.Get<LeaderAppends>().AppendAsync(Name, replica, new AppendRequest(new RecordData(batch.ToArray()), RequiredAcks.All))
        );

    public Task<KeysReply> ReadKeysAsync(KeysRequest request) =>
        CallAsync(isRead: true, KeysReply.Refused, (leader, replica) =>
            KeyReads.ReadAsync(Name, replica, request, leader.Get<IGrainFactory>(), leader.Process)
        );

    public Task<TermReply> BeginTermAsync() =>
        CallAsync(
            isRead: null,
            (error, message) => new TermReply(error, message, LeaderEpoch.Unknown, Offset.None),
            async (_, replica) =>
            {
                (LeaderEpoch epoch, Offset end) = await replica.LeadAsync(isNewTerm: true);
                return new TermReply(ErrorCode.None, null, epoch, end);
            }
        );

    public Task<FetchReply> FetchAsync(FetchRequest request) =>
        CallAsync(isRead: true, PartitionFailures.RefuseFetch, async (leader, replica) =>
        {
            check.Serves(replica);
            if (request.MaxWaitMs > 0)
            {
                using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(request.MaxWaitMs), leader.Process);
                await replica.Log.WaitForRecordsAsync(request.From, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            FetchReply reply = await replica.Log.ReadAsync(request.From, request.MaxBytes);
            check.Read(leader, reply.Data.Bytes.Span);
            return reply;
        });

    public Task<PartitionDescription> DescribeAsync() =>
        CallAsync(
            isRead: true,
            (error, message) => new PartitionDescription(error, message, LeaderEpoch.Unknown, Offset.None, Offset.None, Offset.None, 0, 0),
            (_, replica) =>
            {
                PartitionLog log = replica.Log;
                return Task.FromResult(
                    new PartitionDescription(ErrorCode.None, null, log.Epoch, log.StartOffset, log.HighWatermark, log.EndOffset, 0, 0)
                );
            }
        );

    // isRead is null for a call that claims an epoch itself.
    private async Task<T> CallAsync<T>(
        bool? isRead,
        Func<ErrorCode, string, T> refuse,
        Func<SimulatedSilo, PartitionReplica, Task<T>> action
    )
    {
        try
        {
            LeadershipRow row = (await silo.Replicas.FindRowAsync(check.TopicId, check.Partition))!;
            NodeId node = silo.Replicas.TryFind(check.TopicId, check.Partition) is { MayLead: true }
                ? silo.Replica.Node
                : row.LeaderNode ?? row.InSync.Members[0].Node;
            return await cluster.CallAsync(silo, node, async leader =>
            {
                if (await leader.Replicas.FindAsync(check.TopicId, check.Partition) is not { MayLead: true } replica)
                {
                    return refuse(ErrorCode.NotLeaderOrFollower, $"Node {node} is not the leader.");
                }
                if (isRead is { } reads && (!replica.IsLeading || (!reads && replica.Log.NeedsEpoch)))
                {
                    await replica.LeadAsync(isNewTerm: false);
                }
                return isRead == true && replica.CheckRead() is var (error, message)
                    ? refuse(error, message)
                    : await action(leader, replica);
            });
        }
        catch (Exception failure) when (SimulatedSilo.IsOutage(failure))
        {
            return refuse(ErrorCode.NotLeaderOrFollower, failure.Message);
        }
    }
}
