using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Producing;

/// <summary>Tests transaction atomicity, offset commits, fencing and lost responses, both outside the cluster and inside a silo.</summary>
public sealed class TransactionTests(OutsideFixture outside, InsideSilo silo) : IClassFixture<InsideSilo>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AReaderOfCommittedRecords_SeesAllOfATransactionOrNothing()
    {
        string topic = await outside.CreateTopicAsync(2);
        await using Producer producer = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = outside.NewName() });
        List<string> expected = [];
        for (int round = 0; round < 6; round++)
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            for (int i = 0; i < 5; i++)
            {
                await producer.SendAsync(topic, OutgoingRecord.Of($"{i}", $"{round}/{i}"), Stop);
            }
            switch (round % 3)
            {
                case 0:
                    await transaction.CommitAsync(Stop);
                    expected.AddRange(Enumerable.Range(0, 5).Select(i => $"{round}/{i}"));
                    break;
                case 1:
                    await producer.FlushAsync(Stop);
                    await transaction.AbortAsync(Stop);
                    break;
            }
        }
        await using (ProducerTransaction empty = await producer.BeginTransactionAsync(Stop))
        {
            await empty.CommitAsync(Stop);
        }

        List<string?> read = await outside.Client.ReadValuesAsync(topic, expected.Count, 2, IsolationLevel.ReadCommitted);
        Assert.Equal(expected.Order(), read.Order());
    }

    [Fact]
    public async Task AZombie_IsFenced()
    {
        string topic = await outside.CreateTopicAsync();
        string id = outside.NewName();
        await using Producer zombie = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = id });
        await zombie.BeginTransactionAsync(Stop);
        await zombie.ProduceNowAsync(topic, "of the zombie");
        await using Producer successor = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = id });
        await using ProducerTransaction transaction = await successor.BeginTransactionAsync(Stop);
        await successor.ProduceNowAsync(topic, "of the successor");
        await transaction.CommitAsync(Stop);

        ProducerFencedException late = await Assert.ThrowsAsync<ProducerFencedException>(() => zombie.ProduceNowAsync(topic, "late"));
        Assert.Contains(id, late.Message);
        await Assert.ThrowsAsync<ProducerFencedException>(() => zombie.SendAsync(topic, OutgoingRecord.Of(null, "later"), Stop).AsTask());
        await Assert.ThrowsAsync<ProducerFencedException>(() => zombie.BeginTransactionAsync(Stop));
        Assert.Equal(["of the successor"], await outside.Client.ReadValuesAsync(topic, 1, isolation: IsolationLevel.ReadCommitted));
    }

    [Fact]
    public async Task ACommitAfterTheTimeout_IsFenced()
    {
        (string topic, string id) = (await outside.CreateTopicAsync(), outside.NewName());
        await using Producer producer = outside.Client.CreateProducer(new() { TransactionalId = id, TransactionTimeoutMs = 1 });
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);

        // The record begins the transaction, so the timeout can already fence its write.
        await Assert.ThrowsAsync<ProducerFencedException>(async () =>
        {
            await producer.ProduceNowAsync(topic, "late");
            ITransactionGrain coordinator = outside.Grains.GetGrain<ITransactionGrain>(id);
            await Poll.ForAsync(coordinator.Describe, found => found.State == TransactionState.CompleteAbort);
            await transaction.CommitAsync(Stop);
        });
    }

    [Fact]
    public async Task AZombieThatOnlyCommits_IsFenced()
    {
        string topic = await outside.CreateTopicAsync();
        string id = outside.NewName();
        await using Producer zombie = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = id });
        ProducerTransaction transaction = await zombie.BeginTransactionAsync(Stop);
        await zombie.ProduceNowAsync(topic, "of the zombie");
        await using Producer successor = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = id });
        await successor.InitTransactionsAsync(Stop);

        await Assert.ThrowsAsync<ProducerFencedException>(() => transaction.CommitAsync(Stop));
    }

    [Fact]
    public async Task WhatIsReadAndWhatIsWrittenFromIt_CountTogether()
    {
        (string source, string target, string group) = (
            await outside.CreateTopicAsync(),
            await outside.CreateTopicAsync(),
            outside.NewName()
        );
        await using (Producer feeder = outside.Client.CreateProducer())
        {
            for (int i = 0; i < 30; i++)
            {
                await feeder.SendAsync(source, OutgoingRecord.Of(null, $"{i}"), Stop);
            }
        }
        await using Producer producer = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = outside.NewName() });
        // Three runs of an application. The second one stops midway.
        foreach (bool dies in (bool[])[false, true, false])
        {
            await using Consumer consumer = outside.Client.CreateConsumer(
                new ConsumerOptions
                {
                    GroupId = group,
                    Topics = [source],
                    OffsetReset = OffsetReset.Earliest,
                    CommitsItself = false,
                    Isolation = IsolationLevel.ReadCommitted,
                }
            );
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            foreach (ConsumedRecord record in await consumer.TakeAsync(10))
            {
                await producer.SendAsync(target, OutgoingRecord.Of(null, $"of {record.ValueText}"), Stop);
            }
            await transaction.SendOffsetsAsync(consumer.GroupMetadata, consumer.Positions, Stop);
            if (!dies)
            {
                await transaction.CommitAsync(Stop);
            }
        }

        Assert.Equal(
            Enumerable.Range(0, 20).Select(i => $"of {i}"),
            await outside.Client.ReadValuesAsync(target, 20, isolation: IsolationLevel.ReadCommitted)
        );
        Assert.Equal(20, Assert.Single(await outside.Client.Groups.ListOffsetsAsync(group, Stop)).Offset.Value);
    }

    /// <summary>Responses from the tree are lost, and the tree rejects every fourth change.</summary>
    [Fact]
    public async Task RecordsAndZNodes_CountTogether_WhateverIsLost()
    {
        string topic = outside.NewName();
        await silo.Client.Topics.CreateAsync(topic, 2, cancellationToken: Stop);
        await using ZNodeSession session = await silo.Client.OpenSessionAsync(cancellationToken: Stop);
        await session.EnsurePathAsync($"/{topic}", Stop);
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { TransactionalId = topic });
        int seed = TestSeed.Next();
        silo.Faults.Begin(seed, oneIn: 6);
        List<string> committed = [];
        for (int i = 0; i < 200; i++)
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.SendAsync(topic, OutgoingRecord.Of($"{i}", $"{i}"), Stop);
            int version = i % 4 == 3 ? 99 : WriteOperation.AnyVersion;
            try
            {
                await transaction.CommitAsync(
                    session,
                    [new CheckOperation($"/{topic}", version), new CreateOperation($"/{topic}/{i}", null, AclEntry.Open)],
                    Stop
                );
                Assert.Equal(WriteOperation.AnyVersion, version);
                committed.Add($"{i}");
            }
            catch (ZNodeException refusal) when (refusal.Error is ZNodeError.BadVersion or ZNodeError.RequestTimeout)
            {
                // Nothing was applied.
            }
        }
        silo.Faults.Begin(seed, oneIn: 0);

        Assert.True(
            committed.Count > 100 && silo.Faults.Count > 10,
            $"seed {seed}: {committed.Count} committed, {silo.Faults.Count} faults"
        );
        Assert.Equal(committed.Order(), (await session.GetChildrenAsync($"/{topic}", cancellationToken: Stop)).Order());
        Assert.Equal(
            committed.Order(),
            (await silo.Client.ReadValuesAsync(topic, committed.Count, 2, IsolationLevel.ReadCommitted)).Order()
        );
    }

    [Fact]
    public async Task AFormerMember_CannotCommitInATransaction()
    {
        string topic = await outside.CreateTopicAsync();
        await using Producer producer = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = outside.NewName() });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        TransactionFailedException failure = await Assert.ThrowsAsync<TransactionFailedException>(() =>
            transaction.SendOffsetsAsync(
                new ConsumerGroupMetadata(outside.NewName(), "nobody", 3),
                [new OffsetToCommit(new TopicPartition(topic, 0), new Offset(1), LeaderEpoch.Unknown, null)],
                Stop
            )
        );
        Assert.Contains("Abort", failure.Message);
        await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync(Stop));
        await transaction.AbortAsync(Stop);
    }

    [Fact]
    public async Task OutsideOfATransaction_NothingIsSent()
    {
        string topic = await outside.CreateTopicAsync();
        await using Producer producer = outside.Client.CreateProducer(new ProducerOptions { TransactionalId = outside.NewName() });
        Assert.Contains(
            nameof(Producer.BeginTransactionAsync),
            (await Assert.ThrowsAsync<StreamCoordException>(() => producer.SendAsync(topic, default, Stop).AsTask())).Message
        );
        await using ProducerTransaction open = await producer.BeginTransactionAsync(Stop);
        await Assert.ThrowsAsync<StreamCoordException>(() => producer.BeginTransactionAsync(Stop));
        await using Producer plain = outside.Client.CreateProducer();
        Assert.Contains(
            nameof(ProducerOptions.TransactionalId),
            (await Assert.ThrowsAsync<InvalidOperationException>(() => plain.BeginTransactionAsync(Stop))).Message
        );
    }

    [Fact]
    public async Task InsideASilo_LostResponsesChangeNothing_AndARefusedRecordAbortsAll()
    {
        await silo.CreateTopicAsync("inside", 3);
        await silo.Client.Topics.CreateAsync(
            "keyed",
            1,
            configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" },
            cancellationToken: Stop
        );
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { TransactionalId = "inside" });
        silo.Gate.Faults = number => number % 8 < 4 ? (AppendFault)(number % 4) : AppendFault.None;
        for (int round = 0; round < 4; round++)
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            for (int i = 0; i < 20; i++)
            {
                await producer.SendAsync("inside", OutgoingRecord.Of($"{i}", $"{round}/{i}"), Stop);
            }
            if (round % 2 == 1)
            {
                Delivery refused = await producer.SendAsync("keyed", OutgoingRecord.Of(null, "no key"), Stop);
                await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync(Stop));
                await Assert.ThrowsAsync<DeliveryFailedException>(() => refused.WaitAsync(Stop).AsTask());
                await transaction.AbortAsync(Stop);
                continue;
            }
            await transaction.CommitAsync(Stop);
        }
        silo.Gate.Faults = null;

        List<string?> read = await silo.Client.ReadValuesAsync("inside", 40, 3, IsolationLevel.ReadCommitted);
        Assert.Equal(Enumerable.Range(0, 20).SelectMany(i => (string[])[$"0/{i}", $"2/{i}"]).Order(), read.Order());
    }
}
