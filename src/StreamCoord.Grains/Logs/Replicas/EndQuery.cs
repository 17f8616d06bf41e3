using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Announces a claimed epoch to other replicas, which fences the previous leader there, and asks where their logs end.</summary>
/// <param name="context">The silo's shared replication services.</param>
/// <param name="won">The row with the claimed epoch.</param>
/// <param name="patience">How long to wait for responses that are only <see cref="Need.Helpful"/>.</param>
internal sealed class EndQuery(ReplicaContext context, LeadershipRow won, TimeSpan patience)
{
    /// <summary>What the caller needs of the responses that are still missing.</summary>
    public enum Need
    {
        More,
        Helpful,
        None,
    }

    /// <summary>Passes each response to a handler, one at a time, until that needs no more or all calls have ended.</summary>
    public async Task RunAsync(IEnumerable<ReplicaId> others, Func<ReplicaId, ReplicaEnd, Need> handle, Need need = Need.More)
    {
        List<Task<(ReplicaId, ReplicaEnd?)>> pending = [.. others.Select(AskAsync)];
        Task? limit = null;
        while (
            pending.Count > 0
            && need != Need.None
            && await Task.WhenAny(limit is null ? [.. pending] : (Task[])[.. pending, limit]) is Task<(ReplicaId, ReplicaEnd?)> done
        )
        {
            pending.Remove(done);
            need = await done is (var other, { } end) ? handle(other, end) : need;
            limit ??= need == Need.Helpful ? Task.Delay(patience, context.Clock.Time) : null;
        }
    }

    private async Task<(ReplicaId, ReplicaEnd?)> AskAsync(ReplicaId other)
    {
        try
        {
            return (
                other,
                await context.Peers.FindEndAsync(other.Node, won) is { } end && !(end.KnownEpoch < won.LeaderEpoch) ? end : null
            );
        }
#pragma warning disable CA1031 // Whatever the failure, the replica has not responded.
        catch (Exception)
#pragma warning restore CA1031
        {
            return (other, null);
        }
    }
}
