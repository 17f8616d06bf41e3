using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Kafka.Tests.Client;

/// <summary>Reads all partitions of a topic from their start, and asserts that it gets each offset once and in order.</summary>
internal sealed class TailReader(KafkaClient client, string topic, int partitionCount, bool hasSession)
{
    private int[] _named = [.. Enumerable.Range(0, partitionCount)];
    private int _sessionId;
    private int _epoch;

    public long[] Positions { get; } = new long[partitionCount];

    public async Task FetchAsync(int maxWaitMs)
    {
        FetchRequest request = Requests.Fetch(topic, 0, maxWaitMs);
        (request.SessionId, request.SessionEpoch) = (_sessionId, hasSession ? _epoch++ : -1);
        request.Topics[0].Partitions = Array.ConvertAll(_named, partition => new FetchRequest.FetchPartition
        {
            Partition = partition,
            FetchOffset = Positions[partition],
            PartitionMaxBytes = 1024 * 1024,
        });

        FetchResponse response = await client.AskAsync<FetchRequest, FetchResponse>(request, Requests.FetchVersion);

        Assert.Equal((0, hasSession), (response.ErrorCode, response.SessionId != 0));
        int[] advanced = [.. response.Responses.SelectMany(each => each.Partitions).Where(Advance).Select(each => each.PartitionIndex)];
        (_sessionId, _named) = (response.SessionId, hasSession ? advanced : _named);
    }

    private bool Advance(FetchResponse.PartitionData answer)
    {
        Assert.True(answer.ErrorCode == 0, $"{(ErrorCode)answer.ErrorCode}");
        for (
            var batches = new BatchSequence(answer.Records.GetValueOrDefault().Span);
            batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> bytes);

        )
        {
            Assert.Equal(
                (Positions[answer.PartitionIndex], BatchProblem.None),
                (header.BaseOffset.Value, BatchValidator.CheckStored(bytes))
            );
            Positions[answer.PartitionIndex] = header.NextOffset.Value;
        }
        return answer.Records is { Length: > 0 };
    }
}
