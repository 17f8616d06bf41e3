using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>
/// Commits as Flink does. A checkpoint saves a transaction's producer id and epoch. After a failure, a new connection sends only EndTxn,
/// whether or not the commit has happened already, and in either version of the protocol.
/// </summary>
public sealed class ResumedTransactionTests(SiloFixture fixture)
{
    private const short OlderEnd = 4;
    private const short NewerEnd = 5;

    public static MatrixTheoryData<bool, short, short> Flows => new([false, true], [OlderEnd, NewerEnd], [OlderEnd, NewerEnd]);

    [Theory]
    [MemberData(nameof(Flows))]
    public async Task ANewConnection_Commits_AndAnotherRepeatsIt(bool writesNewer, short commit, short repeat)
    {
        string silo = fixture.Silo.Kafka;
        Checkpoint saved = await WriteAsync(silo, fixture.NewTopic(), writesNewer);
        Assert.Equal(0, (await FetchAsync(silo, saved)).LastStableOffset);

        Assert.Equal(ErrorCode.None, await CommitAsync(silo, saved, commit));
        Assert.Equal(ErrorCode.None, await CommitAsync(silo, saved, repeat));

        await AssertCommittedAsync(silo, saved);
    }

    [Theory]
    [InlineData(OlderEnd)]
    [InlineData(NewerEnd)]
    public async Task ATransactionThatANewWriterHasAborted_IsNotCommitted(short version)
    {
        string silo = fixture.Silo.Kafka;
        Checkpoint saved = await WriteAsync(silo, fixture.NewTopic(), writesNewer: version == NewerEnd);
        await using KafkaClient writer = await fixture.ConnectAsync();
        await InitAsync(writer, saved.Name);

        Assert.Equal(ErrorCode.ProducerFenced, await CommitAsync(silo, saved, version));

        Assert.Single((await FetchAsync(silo, saved)).AbortedTransactions!);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AfterARestart_OpenTransactionsAreCommitted_AndCommitsAreRepeated()
    {
        using var directory = new TemporaryDirectory();
        short[] versions = [OlderEnd, NewerEnd];
        List<(Checkpoint Saved, short Version)> cases = [];
        await using (ITestSilo before = await InProcessSilo.StartAsync(directory.Path))
        {
            foreach ((short written, short resumed) in versions.SelectMany(_ => versions, (first, second) => (first, second)))
            {
                Checkpoint open = await WriteAsync(before.Kafka, $"open-{written}-{resumed}", written == NewerEnd);
                Checkpoint committed = await WriteAsync(before.Kafka, $"committed-{written}-{resumed}", written == NewerEnd);
                Assert.Equal(ErrorCode.None, await CommitAsync(before.Kafka, committed, written));
                cases.AddRange((open, resumed), (committed, resumed));
            }
        }

        await using ITestSilo after = await InProcessSilo.StartAsync(directory.Path);

        foreach ((Checkpoint saved, short version) in cases)
        {
            Assert.Equal((saved, ErrorCode.None), (saved, await CommitAsync(after.Kafka, saved, version)));
            await AssertCommittedAsync(after.Kafka, saved);
        }
    }

    // Writes one record, and disconnects.
    private static async Task<Checkpoint> WriteAsync(string silo, string name, bool writesNewer)
    {
        await using KafkaClient writer = await KafkaClient.ConnectAsync(silo);
        await writer.CreateTopicAsync(name);
        Checkpoint saved = await InitAsync(writer, name);
        if (!writesNewer)
        {
            var add = new AddPartitionsToTxnRequest
            {
                V3AndBelowTransactionalId = name,
                V3AndBelowProducerId = saved.ProducerId,
                V3AndBelowProducerEpoch = saved.Epoch,
                V3AndBelowTopics = [new() { Name = name, Partitions = [0] }],
            };
            await writer.AskAsync<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(add, 3);
        }
        using var builder = new RecordBatchBuilder
        {
            ProducerId = saved.ProducerId,
            ProducerEpoch = saved.Epoch,
            BaseSequence = 0,
            IsTransactional = true,
        };
        builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[1]);
        using RecordData batch = builder.Build();
        ProduceRequest request = Requests.Produce(name, batch.Bytes.ToArray());
        request.TransactionalId = name;
        ProduceResponse response = await writer.AskAsync<ProduceRequest, ProduceResponse>(request, writesNewer ? (short)12 : (short)11);
        Assert.Equal(0, response.Responses.Single().PartitionResponses.Single().ErrorCode);
        return saved;
    }

    private static async Task<Checkpoint> InitAsync(KafkaClient writer, string name)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = name,
            TransactionTimeoutMs = 900_000,
            ProducerId = -1,
            ProducerEpoch = -1,
        };
        InitProducerIdResponse response = await Poll.ForAsync(
            () => writer.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(request, 5),
            each => !IsRetriable(each.ErrorCode)
        );
        return new(name, response.ProducerId, response.ProducerEpoch);
    }

    private static async Task<ErrorCode> CommitAsync(string silo, Checkpoint saved, short version)
    {
        await using KafkaClient committer = await KafkaClient.ConnectAsync(silo);
        var request = new EndTxnRequest
        {
            TransactionalId = saved.Name,
            ProducerId = saved.ProducerId,
            ProducerEpoch = saved.Epoch,
            Committed = true,
        };
        EndTxnResponse response = await Poll.ForAsync(
            () => committer.AskAsync<EndTxnRequest, EndTxnResponse>(request, version),
            each => !IsRetriable(each.ErrorCode)
        );
        return (ErrorCode)response.ErrorCode;
    }

    private static bool IsRetriable(short error) =>
        (ErrorCode)error is ErrorCode.ConcurrentTransactions or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress;

    private static async Task AssertCommittedAsync(string silo, Checkpoint saved)
    {
        FetchResponse.PartitionData read = await Poll.ForAsync(() => FetchAsync(silo, saved), each => each.LastStableOffset > 0);
        Assert.Empty(read.AbortedTransactions ?? []);
    }

    private static async Task<FetchResponse.PartitionData> FetchAsync(string silo, Checkpoint saved)
    {
        await using KafkaClient reader = await KafkaClient.ConnectAsync(silo);
        FetchRequest request = Requests.Fetch(saved.Name, 0);
        request.IsolationLevel = 1;
        return await reader.FetchAsync(request);
    }

    /// <summary>The name is that of the transactional id and of its topic.</summary>
    private sealed record Checkpoint(string Name, long ProducerId, short Epoch);
}
