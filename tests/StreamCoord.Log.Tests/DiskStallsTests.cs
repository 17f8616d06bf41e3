using System.Buffers;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Log.Space;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests;

public sealed class DiskStallsTests
{
    private readonly DiskStalls _stalls = new("/data", timeoutMs: 4_000, NullLogger.Instance);

    [Fact]
    public async Task TheBatchesOfAnAbandonedAppend_NeverReturnToTheirPool()
    {
        var batches = new RecordData(MemoryPool<byte>.Shared.Rent(100), sizeBytes: 100);
        Task<AppendReply> waiting = _stalls.WaitAsync(new TaskCompletionSource<AppendReply>().Task, batches);

        _stalls.AbandonWaits();
        await Assert.ThrowsAsync<TimeoutException>(() => waiting);
        batches.Dispose();

        Assert.Equal(100, batches.Bytes.Length);
    }

    [Fact]
    public void AWriteThatDoesNotReturn_IsAStall_UntilItDoes()
    {
        using (_stalls.Begin())
        {
            Assert.Equal([false, false, false, false, true], Enumerable.Range(0, 5).Select(_ => Check()));
        }

        Assert.False(Check());
    }

    [Fact]
    public void ADiskThatIsAlwaysBusy_HasNotStalled()
    {
        for (int i = 0; i < 20; i++)
        {
            using (_stalls.Begin())
            {
                Assert.False(Check() | Check());
            }
        }
    }

    [Fact]
    public async Task AnAbandonedWait_TimesOut_AndOneAfterTheStallDoesNot()
    {
        var write = new TaskCompletionSource<int>();
        Task<int> earlier = _stalls.WaitAsync(write.Task);

        _stalls.AbandonWaits();
        Assert.False(Check());
        Task<int> later = _stalls.WaitAsync(write.Task);

        await Assert.ThrowsAsync<TimeoutException>(() => earlier);
        write.SetResult(1);
        Assert.Equal(1, await later);
    }

    private bool Check()
    {
        _stalls.Check();
        return _stalls.IsStalled;
    }
}
