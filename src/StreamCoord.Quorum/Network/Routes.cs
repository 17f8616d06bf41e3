using StreamCoord.Quorum.Raft;

namespace StreamCoord.Quorum.Network;

/// <summary>
/// Chooses a voter to relay messages to a member that has been silent. A silo that is cut off from the Raft leader alone can then still
/// change its in-sync sets. Not thread-safe.
/// </summary>
internal sealed class Routes
{
    private const int SilenceMsMax = 2 * RaftLeader.HeartbeatMs;

    private readonly Dictionary<Guid, long> _heardMs = [];
    private readonly Dictionary<Guid, (Guid Relay, long HeardMs)> _relayed = [];

    public void Heard(Guid sender, Guid lastHop, long nowMs)
    {
        _heardMs[lastHop] = nowMs;
        if (sender != lastHop)
        {
            _relayed[sender] = (lastHop, nowMs);
        }
    }

    /// <summary>The members that get a copy of the message, in addition to its recipient.</summary>
    public IEnumerable<Guid> RelaysFor(Envelope envelope, IReadOnlyList<Member> members, long nowMs) =>
        _heardMs.TryGetValue(envelope.To, out long heardMs) && nowMs - heardMs < SilenceMsMax ? []
        : _relayed.TryGetValue(envelope.To, out (Guid Relay, long HeardMs) last) && nowMs - last.HeardMs < SilenceMsMax ? [last.Relay]
        : members.Voters().Select(voter => voter.Id).Except([envelope.From, envelope.To]);
}
