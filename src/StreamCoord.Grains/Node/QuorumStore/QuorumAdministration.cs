using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Quorum;
using StreamCoord.Quorum.Raft;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Describes and changes the voters. The leader enforces the rules; they are checked here to explain a refusal.</summary>
internal sealed class QuorumAdministration(QuorumMember quorum, TimeProvider time, IEventLog? events = null)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    public async Task<QuorumDescription> DescribeAsync()
    {
        Message.ReadReply status = await quorum.SyncAsync();
        return new QuorumDescription(
            status.Term,
            status.Index,
            [
                .. quorum.Committed.Members.Select(member => new QuorumNode(
                    new NodeId(member.Node),
                    member.Address,
                    member.Role == MemberRole.Voter,
                    member.Id == status.Leader,
                    status.Live.Contains(member.Id)
                )
                {
                    DirectoryId = member.Id,
                    IsDiskFailing = status.Live.Contains(member.Id) && !QuorumMember.IsWorking(status, member.Id),
                }),
            ]
        );
    }

    public Task<string?> AddVoterAsync(NodeId node) => ChangeAsync(node, votes: true);

    public Task<string?> RemoveVoterAsync(NodeId node) => ChangeAsync(node, votes: false);

    private async Task<string?> ChangeAsync(NodeId node, bool votes)
    {
        bool isRequested = false;
        for (long startedAt = time.GetTimestamp(); time.GetElapsedTime(startedAt) < Timeout; await Task.Delay(RetryDelay, time))
        {
            Message.ReadReply status = await quorum.SyncAsync();
            Snapshot now = quorum.Committed;
            Member? member = now.Members.FirstOrDefault(each => each.Node == node.Value);
            bool isLive = member is not null && status.Live.Contains(member.Id);
            // A running silo still needs its copy.
            MemberRole? wanted =
                votes ? MemberRole.Voter
                : isLive ? MemberRole.Observer
                : null;
            if (member?.Role == wanted)
            {
                if (isRequested)
                {
                    events?.Changed(
                        "Changed the quorum role of",
                        SubjectKinds.Broker,
                        node.ToString(),
                        after: $"role={wanted?.ToString() ?? "None"}"
                    );
                }
                return null;
            }
            if (votes && !isLive)
            {
                return $"Node {node} is not running in this cluster. Start it with the same --cluster as the other silos, and retry.";
            }
            if (!now.Members.WithRole(member!.Id, wanted).HasMajority(id => QuorumMember.IsWorking(status, id)))
            {
                return $"Without node {node}, the quorum would not have a running majority. Start or add another voter first.";
            }
            isRequested = true;
            quorum.Send(status.Leader, new Message.ChangeRole(member.Id, votes ? MemberRole.Joining : wanted, now.State.Index));
        }
        throw new QuorumUnavailableException($"The change of node {node} has not completed. Check that silo's log and disk, and retry.");
    }
}
