using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>Transactions on a silo are atomic across partitions and groups, even with crashes.</summary>
[RunsIn(TestTier.Soak)]
public sealed class TransactionGrainTests : IAsyncDisposable
{
    private const int CrashRuns = 12;
    private static readonly TopicPartition[] Partitions = [new("t", 0), new("t", 1), new("t", 2)];

    private TreeSilo? _silo;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commit_ShowsAllPartitionsAndOffsets_AndAbortNone(bool raisesEpoch)
    {
        await StartAsync();
        TransactionClient client = Client("x", raisesEpoch);
        Assert.Equal(ErrorCode.None, await client.InitAsync());
        foreach (bool isCommit in (bool[])[true, false, true])
        {
            foreach (TopicPartition partition in Partitions)
            {
                Assert.Equal(ErrorCode.None, await client.AppendAsync(partition, $"{isCommit}"));
            }
            Assert.Equal(ErrorCode.None, await client.CommitOffsetAsync("g", isCommit ? 1 : 2));
            Assert.Equal(ErrorCode.UnstableOffsetCommit, (await FetchAsync("g", isStable: true)).Error);
            Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit));
            await UntilSettledAsync("x");
        }
        foreach (TopicPartition partition in Partitions)
        {
            Assert.Equal(["True", "True"], await TransactionClient.ReadAsync(_silo!.Grains, partition));
        }
        FetchedOffset committed = await FetchAsync("g", isStable: true);
        Assert.Equal((ErrorCode.None, 1), (committed.Error, committed.Offset.Value));
    }

    [Theory]
    [InlineData(EnterMode.Add, TransactionState.Ongoing)]
    [InlineData(EnterMode.Verify, TransactionState.CompleteCommit)]
    public async Task ARequestThatWaitsForTheMarkers_CostsOneRecord_AlsoIfItIsRefused(EnterMode mode, TransactionState expected)
    {
        var gate = new MarkerGate();
        await StartAsync(options: new TransactionOptions { SettleWaitMs = 20_000, StatePartitions = 1 }, filter: gate);
        TransactionClient client = Client("x", raisesEpoch: false);
        await client.InitAsync();
        await client.AppendAsync(Partitions[0], "first");
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
        IPartitionGrain states = _silo!.Grains.GetGrain<IPartitionGrain>(new TopicPartition("__transaction_state", 0).ToString());
        Offset before = (await states.FindOffset(OffsetTimestamps.Latest)).Offset;

        gate.OpenAtNextEnter();
        await client.Coordinator.Enter(new EnterTransactionRequest(client.ProducerId, client.ProducerEpoch, [Partitions[1]], mode));

        await Poll.ForAsync(client.Coordinator.Describe, now => now.State == expected);
        Assert.Equal(before + 1, (await states.FindOffset(OffsetTimestamps.Latest)).Offset);
        await _silo.RestartAsync();
        TransactionDescription loaded = await Poll.ForAsync(Client("x", raisesEpoch: false).Coordinator.Describe, now =>
            now.State == expected
        );
        Assert.DoesNotContain(Partitions[0], loaded.Partitions);
        Assert.Equal(["first"], await TransactionClient.ReadAsync(_silo.Grains, Partitions[0]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AMarkerThatArrivesAfterItsRetry_DoesNotEndTheNextTransaction(bool raisesEpoch)
    {
        var late = new LateMarker();
        await StartAsync(filter: late);
        TransactionClient client = Client("x", raisesEpoch);
        await client.InitAsync();
        await client.AppendAsync(Partitions[0], "committed");
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
        await UntilSettledAsync("x");
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partitions[0], "aborted"));

        await _silo!.Grains.GetGrain<IPartitionGrain>($"{Partitions[0]}").WriteMarker(await late.Kept);
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: false));
        await UntilSettledAsync("x");

        Assert.Equal(["committed"], await TransactionClient.ReadAsync(_silo.Grains, Partitions[0]));
    }

    [Fact]
    public async Task TheEpochThatFencesAMarker_CompletesTransactionsWithoutWaitingForMaintenance()
    {
        await StartAsync(options: new() { CheckIntervalMs = int.MaxValue }, filter: new LateMarker());
        TransactionClient client = Client("x", raisesEpoch: false);
        await client.InitAsync();
        await client.AppendAsync(Partitions[0], "committed");

        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));

        await UntilSettledAsync("x");
    }

    [Fact]
    public async Task Append_ToAPartitionThatIsNotInTheTransaction_IsRefused()
    {
        await StartAsync();
        TransactionClient newer = Client("x", raisesEpoch: true);
        await newer.InitAsync();
        Assert.Equal(ErrorCode.None, await newer.AppendAsync(Partitions[0], "a"));
        // The same producer in the older flow, without adding the partition to the transaction.
        RecordsOf(newer, out long producerId, out short epoch);
        TransactionReply verified = await newer.Coordinator.Enter(
            new EnterTransactionRequest(producerId, epoch, [Partitions[1]], EnterMode.Verify)
        );
        Assert.Equal(ErrorCode.TransactionAbortable, verified.Error);
        Assert.Equal(
            ErrorCode.InvalidProducerIdMapping,
            (await newer.Coordinator.Enter(new EnterTransactionRequest(producerId + 1, epoch, [Partitions[1]], EnterMode.Verify))).Error
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Zombie_IsFencedEverywhere(bool raisesEpoch)
    {
        await StartAsync();
        TransactionClient zombie = Client("x", raisesEpoch);
        await zombie.InitAsync();
        Assert.Equal(ErrorCode.None, await zombie.AppendAsync(Partitions[0], "zombie"));
        TransactionClient successor = Client("x", raisesEpoch);
        Assert.Equal(ErrorCode.None, await successor.InitAsync());

        Assert.Equal(ErrorCode.ProducerFenced, await zombie.AppendAsync(Partitions[1], "zombie"));
        Assert.NotEqual(ErrorCode.None, await zombie.AppendAsync(Partitions[0], "zombie"));
        Assert.Equal(ErrorCode.ProducerFenced, await zombie.CommitOffsetAsync("g", 9));
        Assert.NotEqual(ErrorCode.None, await zombie.EndAsync(isCommit: true));

        Assert.Equal(ErrorCode.None, await successor.AppendAsync(Partitions[0], "successor"));
        Assert.Equal(ErrorCode.None, await successor.EndAsync(isCommit: true));
        await UntilSettledAsync("x");
        Assert.Equal(["successor"], await TransactionClient.ReadAsync(_silo!.Grains, Partitions[0]));
        Assert.Empty(await TransactionClient.ReadAsync(_silo!.Grains, Partitions[1]));
        Assert.Equal(-1, (await FetchAsync("g", isStable: true)).Offset.Value);
    }

    [Fact]
    public async Task OpenTransaction_IsAborted_WhenItsTimeIsOver_AlsoAfterARestart()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        await StartAsync(time);
        TransactionClient client = Client("x", raisesEpoch: false);
        await client.InitAsync();
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partitions[0], "late"));
        await _silo!.RestartAsync();
        TransactionDescription open = await _silo.Grains.GetGrain<ITransactionGrain>("x").Describe();
        Assert.Equal((TransactionState.Ongoing, TransactionClient.TimeoutMs), (open.State, open.TimeoutMs));
        Assert.Equal([Partitions[0]], open.Partitions);

        await Poll.UntilAsync(
            async () =>
            {
                // Use small steps: grain calls share this clock and time out after 30 seconds.
                time.Advance(TimeSpan.FromMilliseconds(50));
                return (await _silo.Grains.GetGrain<ITransactionGrain>("x").Describe()).State == TransactionState.CompleteAbort;
            },
            pauseMsMax: 1
        );

        Assert.Equal(
            ErrorCode.ProducerFenced,
            (
                await _silo
                    .Grains.GetGrain<ITransactionGrain>("x")
                    .End(new EndTransactionRequest(client.ProducerId, client.ProducerEpoch, true, false))
            ).Error
        );
        Assert.Empty(await TransactionClient.ReadAsync(_silo.Grains, Partitions[0]));
    }

    [Fact]
    public async Task Id_ThatIsUnused_IsForgotten()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(50));
        await StartAsync(time, new TransactionOptions { IdExpirationMs = 60_000 });
        await Client("x", raisesEpoch: false).InitAsync();
        Assert.Equal(["x"], (await ListAsync()).Select(one => one.TransactionalId));
        time.Advance(TimeSpan.FromMinutes(1));
        await Poll.UntilAsync(
            async () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(50));
                return (await ListAsync()).Count == 0;
            },
            pauseMsMax: 1
        );
        Assert.Equal(ErrorCode.TransactionalIdNotFound, (await _silo!.Grains.GetGrain<ITransactionGrain>("x").Describe()).Error);
    }

    [Fact]
    public async Task Transaction_OfATopicThatWasDeleted_EndsAllTheSame()
    {
        await StartAsync();
        TransactionClient client = Client("x", raisesEpoch: true);
        await client.InitAsync();
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partitions[0], "gone"));
        Assert.Equal(ErrorCode.None, (await _silo!.Grains.GetGrain<ITopicGrain>("t").Delete()).Error);
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
        await UntilSettledAsync("x");
    }

    [Fact]
    public async Task Offsets_Count_AlsoInAGroupThatIsDeletedWhileTheyAreCommitted()
    {
        var gate = new EnterGate();
        await StartAsync(filter: gate);
        TransactionClient client = Client("x", raisesEpoch: true);
        await client.InitAsync();
        await CommitAsync(1);

        gate.Close();
        Task committing = CommitAsync(2);
        await gate.Reached;
        Assert.Equal(ErrorCode.None, (await _silo!.Grains.GetGrain<IConsumerGroupGrain>("g").Delete()).Error);
        Assert.Equal(Offset.None, (await FetchAsync("g", isStable: true)).Offset);
        gate.Open();
        await committing;
        Assert.Equal(2, (await FetchAsync("g", isStable: true)).Offset.Value);
        await CommitAsync(3);
        Assert.Equal(3, (await FetchAsync("g", isStable: true)).Offset.Value);

        async Task CommitAsync(int offset)
        {
            await Poll.UntilAsync(async () => !(await client.CommitOffsetAsync("g", offset)).IsRetriable());
            Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
            await UntilSettledAsync("x");
        }
    }

    /// <summary>
    /// Injects power failures into transactions over several partitions and a group. Acknowledged commits survive, and every other
    /// transaction is either complete or absent.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [RunsIn(TestTier.Gate)]
    public async Task PowerFailures_LeaveEveryTransactionWholeOrAway(bool raisesEpoch)
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        await StartAsync();
        HashSet<int> acknowledged = [];
        HashSet<int> refused = [];
        int number = 0;
        for (int run = 0; run < CrashRuns; run++)
        {
            _silo!.Disk.ChangesLeft = random.Next(20, 400);
            await WorkAsync();
            await _silo.CrashAsync(random);
        }
        Assert.Equal(ErrorCode.None, await Client("x", raisesEpoch).InitAsync());
        await UntilSettledAsync("x");
        await CheckAsync();

        async Task WorkAsync()
        {
            TransactionClient client = Client("x", raisesEpoch);
            try
            {
                if (await client.InitAsync() != ErrorCode.None)
                {
                    return;
                }
                while (true)
                {
                    int mine = number++;
                    foreach (TopicPartition partition in Partitions)
                    {
                        if (await client.AppendAsync(partition, $"{mine}") != ErrorCode.None)
                        {
                            return;
                        }
                    }
                    bool isCommit = random.Next(4) > 0;
                    if (await client.CommitOffsetAsync("g", mine) != ErrorCode.None)
                    {
                        return;
                    }
                    if (!isCommit)
                    {
                        refused.Add(mine);
                    }
                    if (await client.EndAsync(isCommit) != ErrorCode.None)
                    {
                        return;
                    }
                    if (isCommit)
                    {
                        acknowledged.Add(mine);
                    }
                }
            }
            catch (Exception exception) when (exception is not Xunit.Sdk.XunitException)
            {
                // The silo crashed during the call.
            }
        }

        async Task CheckAsync()
        {
            string[][] read = await Task.WhenAll(
                Partitions.Select(async partition => (await TransactionClient.ReadAsync(_silo!.Grains, partition)).ToArray())
            );
            Assert.All(read, one =>
                Assert.True(read[0].SequenceEqual(one), $"seed {seed}: {string.Join(' ', read[0])} and {string.Join(' ', one)}")
            );
            int[] committed = [.. read[0].Select(int.Parse)];
            Assert.True(committed.SequenceEqual(committed.Order().Distinct()), $"seed {seed}: {string.Join(' ', committed)}");
            Assert.True(
                acknowledged.IsSubsetOf(committed),
                $"seed {seed}: {string.Join(' ', acknowledged.Except(committed))} were acknowledged and are not there"
            );
            Assert.False(
                refused.Overlaps(committed),
                $"seed {seed}: {string.Join(' ', refused.Intersect(committed))} were aborted and are there"
            );
            FetchedOffset offset = await FetchAsync("g", isStable: true);
            Assert.True(
                (ErrorCode.None, committed.LastOrDefault(-1)) == (offset.Error, (int)offset.Offset.Value),
                $"seed {seed}: offset {offset.Offset} ({offset.Error}), last committed {committed.LastOrDefault(-1)}"
            );
            Assert.NotEmpty(acknowledged);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AMultiThatArrivesAfterItsTransactionHasEnded_ChangesNothing(bool isCommit)
    {
        await StartAsync();
        TransactionClient client = Client("x", raisesEpoch: true);
        Assert.Equal(ErrorCode.None, await client.InitAsync());
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partitions[0], "record"));
        var request = new LeaveToTreeRequest(client.ProducerId, client.ProducerEpoch);
        string vote = (await client.Coordinator.LeaveToTree(request)).Path!;
        Assert.Equal(vote, (await client.Coordinator.LeaveToTree(request)).Path);
        if (isCommit)
        {
            Assert.True((await _silo!.Tree.RequestAsync(ZNodeCaller.Anonymous, TransactionVote.For(vote))).IsOk);
        }
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit));
        await UntilSettledAsync("x");

        ZNodeReply late = await _silo!.Tree.RequestAsync(
            ZNodeCaller.Anonymous,
            new MultiOperation([TransactionVote.For(vote), new CreateOperation("/late", null, AclEntry.Open)])
        );

        Assert.Equal(ZNodeError.NoNode, late.Error);
        Assert.Empty(await ListBallotsAsync());
    }

    /// <summary>The stored state of an earlier release can name a vote without a ballot.</summary>
    [Fact]
    public async Task AnAbortedVoteWithoutABallot_KeepsOutALateMulti()
    {
        await StartAsync();
        TransactionVotes votes = _silo!.Services.GetRequiredService<TransactionVotes>();
        await votes.DiscardAsync((await votes.PrepareAsync())!);
        string vote = $"{TransactionVotes.ParentPath}/older";

        Assert.False(await votes.CloseAsync(vote));
        Assert.True(await votes.TryForgetAsync(vote, isCommit: false));

        Assert.Equal(ZNodeError.NodeExists, (await _silo.Tree.RequestAsync(ZNodeCaller.Anonymous, TransactionVote.For(vote))).Error);
        Assert.False(await votes.CloseAsync(vote));
    }

    /// <summary>A transaction's records and znodes commit atomically, whenever the silo crashes.</summary>
    [Fact]
    public async Task PowerFailures_LeaveTransactionsWithTheTree_WholeOrAway()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        await StartAsync();
        await _silo!.Tree.RequestAsync(ZNodeCaller.Service, new CreateOperation("/done", null, AclEntry.Open));
        HashSet<string> acknowledged = [];
        int number = 0;
        for (int run = 0; run < CrashRuns; run++)
        {
            _silo!.Disk.ChangesLeft = random.Next(20, 400);
            try
            {
                await WorkAsync(Client("x", raisesEpoch: true));
            }
            catch (Exception exception) when (exception is not Xunit.Sdk.XunitException)
            {
                // The silo crashed during the call.
            }
            await _silo.CrashAsync(random);
        }
        await Poll.UntilAsync(async () => await Client("x", raisesEpoch: true).InitAsync() == ErrorCode.None);
        await UntilSettledAsync("x");

        List<string> written = await TransactionClient.ReadAsync(_silo!.Grains, Partitions[0]);
        IReadOnlyList<string> done = (await _silo.Tree.RequestAsync(ZNodeCaller.Service, new GetChildrenOperation("/done"))).Names!;
        Assert.True(
            written.Order().SequenceEqual(done.Order()),
            $"seed {seed}: records {string.Join(' ', written)} and znodes {string.Join(' ', done)}"
        );
        Assert.True(
            acknowledged.IsSubsetOf(done),
            $"seed {seed}: {string.Join(' ', acknowledged.Except(done))} were acknowledged and are not there"
        );
        Assert.NotEmpty(acknowledged);
        // A crash between a ballot and its record leaves the ballot to its TTL.
        await Poll.UntilAsync(async () => (await ListBallotsAsync()).All(ballot => ballot.ChildCount == 0));
        Assert.InRange((await ListBallotsAsync()).Count, 0, CrashRuns);

        async Task WorkAsync(TransactionClient client)
        {
            if (await client.InitAsync() != ErrorCode.None)
            {
                return;
            }
            while (true)
            {
                string mine = $"{number++}";
                if (
                    await client.AppendAsync(Partitions[0], mine) != ErrorCode.None
                    || (await client.Coordinator.LeaveToTree(new LeaveToTreeRequest(client.ProducerId, client.ProducerEpoch))).Path
                        is not { } vote
                )
                {
                    return;
                }
                // One in four is refused by the tree.
                CheckOperation check = new("/done", random.Next(4) == 0 ? 99 : WriteOperation.AnyVersion);
                ZNodeReply reply = await _silo!.Tree.RequestAsync(
                    ZNodeCaller.Anonymous,
                    new MultiOperation([TransactionVote.For(vote), check, new CreateOperation($"/done/{mine}", null, AclEntry.Open)])
                );
                if (await client.EndAsync(isCommit: reply.IsOk) != ErrorCode.None)
                {
                    return;
                }
                if (reply.IsOk)
                {
                    acknowledged.Add(mine);
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }
    }

    private async Task<List<ZNodeStat>> ListBallotsAsync()
    {
        const string Votes = "/streamcoord/votes";
        List<ZNodeStat> ballots = [];
        foreach (string name in (await _silo!.Tree.RequestAsync(ZNodeCaller.Service, new GetChildrenOperation(Votes))).Names!)
        {
            ZNodeReply ballot = await _silo.Tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation($"{Votes}/{name}"));
            ballots.AddRange(ballot.Stat is { } stat ? [stat] : []);
        }
        return ballots;
    }

    private static void RecordsOf(TransactionClient client, out long producerId, out short epoch) =>
        (producerId, epoch) = (client.ProducerId, client.ProducerEpoch);

    private async Task StartAsync(
        FakeTimeProvider? time = null,
        TransactionOptions? options = null,
        IIncomingGrainCallFilter? filter = null
    )
    {
        _silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Time = time,
                Silo = silo =>
                {
                    silo.AddBrokers()
                        .AddGroups(new GroupOptions { InitialRebalanceDelayMs = 0 })
                        .AddTransactions(options ?? new TransactionOptions());
                    if (filter is not null)
                    {
                        silo.AddIncomingGrainCallFilter(filter);
                    }
                },
            }
        );
        TopicReply created = await _silo
            .Grains.GetGrain<ITopicGrain>("t")
            .Create(new CreateTopicRequest(Partitions.Length, null, new Dictionary<string, string>(), false));
        Assert.True(created.Error == ErrorCode.None, created.Message);
    }

    private TransactionClient Client(string transactionalId, bool raisesEpoch) => new(_silo!.Services, transactionalId, raisesEpoch);

    private async Task<FetchedOffset> FetchAsync(string groupId, bool isStable)
    {
        FetchOffsetsReply reply = await _silo!
            .Grains.GetGrain<IConsumerGroupGrain>(groupId)
            .FetchOffsets([new TopicPartition("t", 0)], isStable: isStable);
        Assert.True(reply.Error == ErrorCode.None, reply.Message);
        return Assert.Single(reply.Offsets);
    }

    private async Task<IReadOnlyList<TransactionDescription>> ListAsync()
    {
        ListTransactionsReply reply = await _silo!.Grains.GetGrain<ITransactionCatalogueGrain>(0).List();
        Assert.True(reply.Error == ErrorCode.None, reply.Message);
        return reply.Transactions;
    }

    private Task UntilSettledAsync(string transactionalId) =>
        Poll.UntilAsync(async () =>
            (await _silo!.Grains.GetGrain<ITransactionGrain>(transactionalId).Describe()).State
                is TransactionState.CompleteCommit
                    or TransactionState.CompleteAbort
                    or TransactionState.Empty
        );
}
