using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Partitions;

namespace StreamCoord.Client.Tests.Producing;

/// <summary>Tests flushes, commits and aborts while sends still wait for metadata or buffer space.</summary>
public sealed class UnawaitedSendTests(OutsideFixture outside)
{
    private const int Count = 60;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task TheyKeepTheOrderOfTheirCalls_AndADisposalSendsThem()
    {
        const int Many = 3_000;
        string topic = await outside.CreateTopicAsync();
        Task<Delivery[]> sends;
        await using (Producer producer = CreateProducer(transactionalId: null))
        {
            // A small record would fit into the buffer before a large one that waits.
            sends = Task.WhenAll(
                Enumerable.Range(0, Many).Select(i => producer.SendAsync(topic, OutgoingRecord.Of(null, Mixed(i)), Stop).AsTask())
            );
        }

        Assert.All(await sends, delivery => Assert.True(delivery.IsSettled));
        Assert.Equal(Enumerable.Range(0, Many).Select(Mixed), await outside.Client.ReadValuesAsync(topic, Many));

        static string Mixed(int number) => $"{number}".PadRight(number % 10 == 0 ? 1_500 : 1, '.');
    }

    [Fact]
    public async Task AHostThatStops_SendsThoseOfItsTypedTopics_InOrder()
    {
        const int Many = 1_000;
        string topic = await outside.CreateTopicAsync();
        Task sends;
        await using (var app = new TestApp(services => services.AddStreamCoordClient(outside.Silo.Gateway)))
        {
            await app.StartAsync();
            sends = Task.WhenAll(
                Enumerable
                    .Range(0, Many)
                    .Select(i => app.Host.Client().Topic<string, string>(topic).ProduceAsync("k", $"{i}", Stop).AsTask())
            );
        }

        await sends;
        Assert.Equal(Enumerable.Range(0, Many).Select(i => $"{i}"), await outside.Client.ReadValuesAsync(topic, Many));
    }

    [Fact]
    public async Task AFlush_WaitsForThem()
    {
        string topic = await outside.CreateTopicAsync();
        await using Producer producer = CreateProducer(transactionalId: null);
        Task sends = StartSends(producer, topic);

        await producer.FlushAsync(Stop);

        Assert.Equal(
            Count,
            (await outside.Client.Topics.FindOffsetAsync(new(topic, 0), OffsetTimestamps.Latest, cancellationToken: Stop)).Value
        );
        await sends;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ACommit_IncludesThem_AndRefusesLaterOnes(bool isWithZNodes)
    {
        string topic = await outside.CreateTopicAsync();
        await using ZNodeSession session = await outside.Client.OpenSessionAsync(cancellationToken: Stop);
        await using Producer producer = CreateProducer(outside.NewName());
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        Task sends = StartSends(producer, topic);

        Task commit = isWithZNodes ? transaction.CommitAsync(session, [], Stop) : transaction.CommitAsync(Stop);
        Task late = producer.SendAsync(topic, OutgoingRecord.Of(null, "late"), Stop).AsTask();
        await Task.WhenAll(commit, sends);

        Assert.Equal(ErrorCode.InvalidTxnState, (await Assert.ThrowsAsync<StreamCoordException>(() => late)).Code);
        List<string?> read = await outside.Client.ReadValuesAsync(topic, Count, isolation: IsolationLevel.ReadCommitted);
        Assert.Equal(Enumerable.Range(0, Count).Select(ValueOf), read);
    }

    [Fact]
    public async Task OneThatFails_FailsTheCommit()
    {
        await using Producer producer = CreateProducer(outside.NewName());
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        Task send = producer.SendAsync("not a name", OutgoingRecord.Of(null, "lost"), Stop).AsTask();

        await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync(Stop));
        await Assert.ThrowsAsync<StreamCoordException>(() => send);
    }

    [Fact]
    public async Task AnAbort_KeepsThemOutOfTheNextTransaction()
    {
        string topic = await outside.CreateTopicAsync();
        await using Producer producer = CreateProducer(outside.NewName());
        ProducerTransaction aborted = await producer.BeginTransactionAsync(Stop);
        Task sends = StartSends(producer, topic);
        await aborted.AbortAsync(Stop);

        await using ProducerTransaction next = await producer.BeginTransactionAsync(Stop);
        await Task.WhenAny(sends);
        await producer.SendAsync(topic, OutgoingRecord.Of(null, "next"), Stop);
        await next.CommitAsync(Stop);

        Assert.Equal(["next"], await outside.Client.ReadValuesAsync(topic, 1, isolation: IsolationLevel.ReadCommitted));
    }

    private static string ValueOf(int number) => $"{number:000}".PadRight(500, '.');

    private static Task<Delivery[]> StartSends(Producer producer, string topic) =>
        Task.WhenAll(Enumerable.Range(0, Count).Select(i => producer.SendAsync(topic, OutgoingRecord.Of(null, ValueOf(i)), Stop).AsTask()));

    private Producer CreateProducer(string? transactionalId) =>
        outside.Client.CreateProducer(
            new ProducerOptions
            {
                TransactionalId = transactionalId,
                BatchBytes = 2_048,
                RecordBytesMax = 2_048,
                BufferBytes = 8_192,
            }
        );
}
