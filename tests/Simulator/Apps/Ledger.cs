using StreamCoord.Client;
using StreamCoord.Simulator.Kafka;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Apps;

/// <summary>Writes records and a znode in one transaction. It awaits no send, and may cancel or skip the commit.</summary>
internal sealed class Ledger(Cluster cluster) : AppWorkload(cluster, "ledger", pauseMs: 300)
{
    private const string Root = "/ledger";

    private readonly List<Write> _writes = [];
    private (App App, Producer Producer)? _idle;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("transactions with znodes", _writes.Count(write => write.Outcome == Outcome.Done))];

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 2);
        await RepeatAsync(async app => await (await OpenSessionAsync(app)).EnsurePathAsync(Root));
    }

    protected override Task RunRoundAsync() =>
        RepeatAsync(async app =>
        {
            ZNodeSession session = await OpenSessionAsync(app);
            // The sends of a new producer wait for metadata.
            Producer producer = _idle is { } idle && idle.App == app && World.Chance(70) ? idle.Producer : CreateProducer(app);
            _idle = null;
            await WriteAsync(app, session, producer);
            _idle = (app, producer);
        });

    protected override async Task CheckAsync()
    {
        List<string> stored = [];
        // The first aborts what is open. Each partition then gets a last record, which a reader sees once all markers are there.
        await RepeatAsync(app => CreateProducer(app).InitTransactionsAsync());
        for (int partition = 0; partition < 2; partition++)
        {
            await RepeatAsync(app => app.Client.CreateProducer().ProduceAsync(Name, new() { Partition = partition }).AsTask());
            stored.AddRange((await ReadAsync(Name, record => record.ValueText, partition)).OfType<string>());
        }
        await RepeatAsync(async app =>
        {
            ZNodeSession session = await OpenSessionAsync(app);
            await session.SyncAsync();
            stored.AddRange(await session.GetChildrenAsync(Root));
        });
        Require(WriteCheck.Run(_writes, stored));
    }

    private Producer CreateProducer(App app) => app.Client.CreateProducer(new() { TransactionalId = Name, TransactionTimeoutMs = 20_000 });

    private async Task WriteAsync(App app, ZNodeSession session, Producer producer)
    {
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        var write = new Write([.. Enumerable.Range(0, World.Random.Next(2, 6)).Select(_ => NewValue())]) { Outcome = Outcome.Refused };
        _writes.Add(write);
        foreach (string value in write.Values.Skip(1))
        {
            producer.SendAsync(Name, OutgoingRecord.Of(value, value)).AsTask().Ignore();
        }
        await app.DelayAsync(World.Pick(0, 0, 0, 20));
        if (World.Chance(15))
        {
            return;
        }
        using var limit = new CancellationTokenSource(
            TimeSpan.FromMilliseconds(World.Chance(10) ? World.Between(1, 50) : 1e6),
            app.Process
        );
        WriteOperation[] check = World.Chance(10) ? [new CheckOperation($"{Root}/missing")] : [];
        write.Outcome = Outcome.Unknown;
        try
        {
            await transaction.CommitAsync(
                session,
                [new CreateOperation($"{Root}/{write.Values[0]}", null, AclEntry.Open), .. check],
                limit.Token
            );
            write.Outcome = Outcome.Done;
        }
        catch (Exception failure) when (failure is ZNodeException or TransactionFailedException)
        {
            write.Outcome = Outcome.Refused;
            throw;
        }
    }
}
