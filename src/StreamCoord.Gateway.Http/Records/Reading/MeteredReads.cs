using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Fetches records within the silo's request memory: fetches shrink when memory is low, and a large batch is read only once memory is
/// reserved. Thread-safe.
/// </summary>
internal sealed class MeteredReads(PartitionReads reads, RequestMemory memory)
{
    /// <summary>Fetches records. A result larger than expected is dropped and fetched again after memory is reserved.</summary>
    /// <exception cref="RequestException">The wait for memory timed out: 503.</exception>
    public async Task<MeteredFetch> FetchAsync(TopicPartition partition, FetchRequest request, CancellationToken stop)
    {
        int maxBytes = (int)Math.Min(request.MaxBytes, memory.AnswerBytesMax);
        long takenBytes = 0;
        try
        {
            while (true)
            {
                int batchBytesMax = (int)Math.Min(Math.Max(RequestMemory.BatchBytesMax, takenBytes), int.MaxValue);
                FetchReply reply = await TransactionOutcomes.FetchAsync(
                    request with
                    {
                        MaxBytes = maxBytes,
                        BatchBytesMax = batchBytesMax,
                    },
                    each => reads.FetchAsync(partition, each, stop)
                );
                long neededBytes =
                    reply.NeededBytes + reply.Data.Bytes.Length + BatchCompression.EstimateDecompressedBytes(reply.Data.Bytes.Span);
                if (reply.NeededBytes == 0 && neededBytes <= Math.Max(takenBytes, (long)maxBytes + RequestMemory.BatchBytesMax))
                {
                    if (neededBytes > Math.Max(takenBytes, RequestMemory.UncountedBytes))
                    {
                        memory.Take(neededBytes - takenBytes);
                        takenBytes = neededBytes;
                    }
                    var fetch = new MeteredFetch(reply, memory, takenBytes);
                    takenBytes = 0;
                    return fetch;
                }
                reply.Data.Dispose();
                memory.Return(takenBytes);
                takenBytes = 0;
                await memory.TakeOrRefuseAsync(neededBytes, stop);
                takenBytes = neededBytes;
            }
        }
        finally
        {
            memory.Return(takenBytes);
        }
    }
}
