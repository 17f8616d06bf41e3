using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Network;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Quorum.Tests;

/// <summary>Three voters in this process, with real sockets and simulated disks.</summary>
internal sealed class TestQuorum : IAsyncDisposable
{
    private const string Data = "/data";
    private const int RestartWaitMs = 10_000;

    public TestQuorum(StoreState? state = null)
    {
        var store = new StoreIdentity("cluster", Guid.NewGuid(), 0);
        Member[] voters = [.. Disks.Select((_, node) => new Member(node, Guid.NewGuid(), "", MemberRole.Voter))];
        foreach (Member voter in voters)
        {
            Disks[voter.Node].CreateDirectory(Data);
            QuorumFile.Create(Disks[voter.Node], Data, store, voter.Id, Save.Of(voters, state ?? StoreState.Empty.Apply([])));
        }
    }

    public SimulatedDisk[] Disks { get; } = [new(), new(), new()];

    public List<QuorumNetwork> Networks { get; } = [];

    public List<QuorumMember> Members { get; } = [];

    /// <summary>Starts all voters, at new ports each time, and returns the leader's node id.</summary>
    public async Task<int> StartAsync()
    {
        var files = Disks.Select(disk => QuorumFile.Open(disk, Data)!.Value).ToArray();
        foreach ((QuorumFile file, _) in files)
        {
            var self = new Hello(Networks.Count, Guid.NewGuid(), file.MemberId, "127.0.0.1:0", Origin.Cluster, "cluster", file.Store);
            Networks.Add(new QuorumNetwork(self, null, TimeProvider.System));
            foreach (QuorumNetwork other in Networks)
            {
                await RetryAsync(async () =>
                    (await Networks[^1].ProbeAsync(other.Self.Address)).Hello ?? throw new QuorumUnavailableException("No answer.")
                );
            }
        }
        Members.AddRange(
            files.Zip(Networks, (saved, network) =>
                new QuorumMember(saved.File, saved.Content, network, TimeProvider.System, NullLogger.Instance, RestartWaitMs)
            )
        );
        Message.ReadReply[] replies = await Task.WhenAll(Members.Select(member => RetryAsync(member.SyncAsync)));
        return Members.FindIndex(member => member.Id == replies[0].Leader);
    }

    public static async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        // An election may be in progress.
        return await Poll.RetryAsync(call, failure => failure is QuorumUnavailableException, TimeSpan.FromMinutes(1));
    }

    public async Task StopAsync(int node)
    {
        await Members[node].DisposeAsync();
        await Networks[node].DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Members.Count).Select(StopAsync));
        Members.Clear();
        Networks.Clear();
    }
}
