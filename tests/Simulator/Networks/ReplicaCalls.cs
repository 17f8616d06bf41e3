namespace StreamCoord.Simulator.Networks;

/// <summary>Calls another silo's replicas in place of Orleans, with the timeouts of <see cref="IReplicaService"/>.</summary>
internal sealed class ReplicaCalls(Network network, SimulatedSilo caller, SimulatedSilo to) : IReplicaService
{
    private const int TimeoutMs = 5_000;

    public Task<IReadOnlyList<PushReply?>> Push(IReadOnlyList<ReplicaPush> pushes)
    {
        ReplicaPush[] sent = [.. pushes.Select(push => push with { Data = new RecordData(push.Data.Bytes.ToArray()) })];
        return CallAsync<IReadOnlyList<PushReply?>>(async replicas =>
        {
            PushReply?[] replies = await Task.WhenAll(sent.Select(replicas.PushAsync));
            replies[0] = replies[0] is { } first ? first with { LinkKey = to.Links.Key } : null;
            return replies;
        });
    }

    public Task<bool> Renew(Guid grant) => CallAsync(replicas => Task.FromResult(replicas.TryRenew(grant)));

    public Task Announce(IReadOnlyList<LeadershipNews> rows) =>
        TellAsync(replicas => rows.ToList().ForEach(row => replicas.See(row.ToRow())));

    public Task Delete(TopicId topicId, int partition) =>
        CallAsync(
            async replicas =>
            {
                await replicas.DeleteAsync(topicId, partition);
                return true;
            },
            timeoutMs: 30_000
        );

    public Task Release(IReadOnlyList<ReleasedTerm> terms) => TellAsync(replicas => terms.ToList().ForEach(replicas.Released));

    public Task<bool> MoveLeadership(TopicId topicId, int partition, NodeId wanted) =>
        CallAsync(replicas => replicas.MoveLeadershipAsync(topicId, partition, wanted), timeoutMs: 10_000);

    public Task<ReplicaEnd?> FindEnd(TopicId topicId, int partition) =>
        CallAsync(replicas => replicas.FindEndAsync(topicId, partition), timeoutMs: 30_000);

    public Task<byte[]?> ReadCommitted(TopicId topicId, int partition, Offset from, int maxBytes) =>
        CallAsync(replicas => replicas.ReadCommittedAsync(topicId, partition, from, maxBytes), timeoutMs: 30_000);

    public Task ReportDisk(NodeId node, string? problem) => TellAsync(replicas => replicas.ReportDisk(node, problem));

    public Task ReportStall(NodeId node, string? problem) => TellAsync(replicas => replicas.ReportStall(node, problem));

    private Task<bool> TellAsync(Action<ReplicaRegistry> tell) =>
        CallAsync(replicas =>
        {
            tell(replicas);
            return Task.FromResult(true);
        });

    private Task<T> CallAsync<T>(Func<ReplicaRegistry, Task<T>> method, int timeoutMs = TimeoutMs) =>
        network.CallAsync(caller.Process, to.Process, timeoutMs, () => method(to.Replicas));
}
