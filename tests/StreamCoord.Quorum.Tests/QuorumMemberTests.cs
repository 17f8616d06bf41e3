using System.Net;
using System.Net.Sockets;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.TestSupport;

namespace StreamCoord.Quorum.Tests;

public sealed class QuorumMemberTests : IAsyncLifetime
{
    private readonly TestQuorum _quorum = new();
    private int _leader;

    public async ValueTask InitializeAsync() => _leader = await _quorum.StartAsync();

    public ValueTask DisposeAsync() => _quorum.DisposeAsync();

    [Fact]
    public async Task ConcurrentUpdates_ApplyOnceEach_AndSurviveARestartAtNewAddresses()
    {
        await Task.WhenAll(Enumerable.Range(0, 30).Select(AppendAsync));
        await _quorum.DisposeAsync();
        await _quorum.StartAsync();

        Assert.Equal(30, await CountAsync(0));
    }

    [Fact]
    public async Task Writes_ContinueWithoutTheLeader_AndFailWithoutAMajority()
    {
        await _quorum.StopAsync(_leader);
        await CountAsync(_leader + 1);
        await AppendAsync(_leader + 1);
        Assert.Equal(1, await CountAsync(_leader + 2));
        await _quorum.StopAsync((_leader + 1) % 3);

        var failure = await Assert.ThrowsAsync<QuorumUnavailableException>(() => AppendAsync(_leader + 2));

        Assert.Contains("nodes 0, 1, 2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RunningMember_ThatWasRemoved_ReturnsAsAnObserver()
    {
        int node = (_leader + 1) % 3;
        (QuorumMember leader, QuorumMember removed) = (_quorum.Members[_leader], _quorum.Members[node]);
        _quorum.Networks[node].Self = _quorum.Networks[node].Self with { IsRunning = true };
        while (leader.Members.HasVoter(removed.Id))
        {
            Message.ReadReply status = await leader.SyncAsync();
            leader.Send(status.Leader, new Message.ChangeRole(removed.Id, null, status.Index));
        }
        await AppendAsync(_leader);

        Assert.Equal(1, await CountAsync(node));
        Assert.Equal(MemberRole.Observer, removed.Members[node].Role);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task MemberWithAFullDisk_StillReadsAndWrites_AndVotesWhenThereIsRoom(int offset)
    {
        int full = (_leader + offset) % 3;
        _quorum.Disks[full].CapacityBytes = 0;
        await AppendAsync(full);
        _quorum.Disks[full].CapacityBytes = long.MaxValue;
        await _quorum.StopAsync((_leader + 2) % 3);
        await AppendAsync(full);

        Assert.Equal(2, await CountAsync(full));
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task MemberThatCannotWrite_IsNamedByAll_AndByAFailedWrite(int offset)
    {
        int full = (_leader + offset) % 3;
        _quorum.Disks[full].CapacityBytes = 0;
        foreach (QuorumMember member in _quorum.Members)
        {
            while (member.DiskProblems.Count == 0)
            {
                await AppendAsync(_quorum.Members.IndexOf(member));
            }
            Assert.StartsWith($"Node {full} cannot write its quorum.log", Assert.Single(member.DiskProblems), StringComparison.Ordinal);
        }
        await _quorum.StopAsync((_leader + 2) % 3);

        var failure = await Assert.ThrowsAsync<QuorumUnavailableException>(() => AppendAsync(full));

        Assert.Contains($"Node {full} cannot write", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DisksWithoutAFreeByte_StillElectAndCommit_AfterARestart()
    {
        await _quorum.DisposeAsync();
        Array.ForEach(_quorum.Disks, disk => disk.CapacityBytes = disk.UsedBytes);

        await _quorum.StartAsync();
        await AppendAsync(0);

        Assert.Equal(1, await CountAsync(0));
        Assert.Contains(_quorum.Members[0].DiskProblems, problem => problem.Contains("has a full disk", StringComparison.Ordinal));
    }

    [Fact]
    public async Task UnexpectedErrorOnTheSaveThread_StopsTheMember_WithItsReason()
    {
        int node = (_leader + 1) % 3;
        _quorum.Disks[node].OnFlush = () => throw new InvalidOperationException("The reason.");

        await AppendAsync(_leader);
        Exception failure = await _quorum
            .Members[node]
            .Failure.WaitAsync(RealTime.Limit(seconds: 60), TestContext.Current.CancellationToken);

        Assert.EndsWith("The reason.", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<QuorumUnavailableException>(() => AppendAsync(node));
    }

    [Fact]
    public async Task LeaderWithAStalledDisk_CommitsThroughItsFollowers()
    {
        using var resumed = new ManualResetEventSlim();
        _quorum.Disks[_leader].OnFlush = resumed.Wait;
        try
        {
            await AppendAsync(_leader);
            await AppendAsync(_leader);
            Assert.Equal(2, await CountAsync(_leader + 1));
        }
        finally
        {
            resumed.Set();
            await _quorum.DisposeAsync();
        }
    }

    [Fact]
    public async Task Write_FromAGrain_DoesNotMoveTheLinkToItsScheduler()
    {
        await AppendAsync(_leader + 1);
        CancellationToken cancelled = TestContext.Current.CancellationToken;

        await Task.Factory.StartNew(
            () => _quorum.Members[(_leader + 1) % 3].WriteAsync(_ => [new Write("t", "k", "xx")]).Wait(cancelled),
            cancelled,
            TaskCreationOptions.None,
            new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler
        );

        Assert.Equal(2, await CountAsync(_leader));
    }

    [Theory]
    [InlineData("GET ")]
    [InlineData("\0\0\0\u0002{}")]
    [InlineData("\0\0\0\u0004null")]
    public async Task OtherProtocol_IsDisconnected(string request)
    {
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPEndPoint.Parse(_quorum.Networks[_leader].Self.Address), TestContext.Current.CancellationToken);
        await client.SendAsync(System.Text.Encoding.ASCII.GetBytes(request), TestContext.Current.CancellationToken);

        Assert.Equal(0, await client.ReceiveAsync(new byte[1], TestContext.Current.CancellationToken));
        Assert.Equal(0, await CountAsync(_leader));
    }

    [Fact]
    public async Task Survey_CountsASiloOnce_AndNamesTheWrongEntry()
    {
        int port = IPEndPoint.Parse(_quorum.Networks[1].Self.Address).Port;

        Survey survey = await Survey.TakeAsync(_quorum.Networks[0], [new("service", port), new("typo", port)], host =>
            Task.FromResult<IPAddress[]>(host == "service" ? [IPAddress.Loopback, IPAddress.Loopback] : [])
        );

        Assert.Equal(1, Assert.Single(survey.Listed).Node);
        Assert.Equal([$"typo:{port} (the name cannot be resolved)"], survey.Failures);
    }

    private Task AppendAsync(int node) =>
        _quorum.Members[node % 3].WriteAsync(state => [new Write("t", "k", state.Find("t", "k")?.Value + "x")]);

    private async Task<int> CountAsync(int node) =>
        (await TestQuorum.RetryAsync(_quorum.Members[node % 3].ReadAsync)).Find("t", "k")?.Value.Length ?? 0;
}
