using Microsoft.Extensions.Time.Testing;
using StreamCoord.Memory;
using StreamCoord.TestSupport;

namespace StreamCoord.Abstractions.Tests.Memory;

/// <summary>Tests the order in which memory is granted, and that none leaks.</summary>
public sealed class RequestMemoryTests
{
    private const long MB = RequestMemory.SmallBytesMax;

    private readonly RequestMemory _memory = new(64 * MB, RequestMemory.DefaultPatience);

    [Fact]
    public async Task LargeRequests_TakeTurns_AndSmallOnesPassThem()
    {
        await TakeAsync(40 * MB);
        Task first = TakeAsync(30 * MB);
        Task second = TakeAsync(2 * MB);
        Assert.False(first.IsCompleted || second.IsCompleted);
        Assert.True(_memory.IsShort);
        await TakeAsync(MB);

        _memory.Return(40 * MB);
        await Task.WhenAll(first, second);

        Assert.Equal((33 * MB, false), (_memory.TakenBytes, _memory.IsShort));
    }

    [Fact]
    public async Task RequestThatIsLargerThanTheMemory_GetsItAlone()
    {
        await TakeAsync(40 * MB);
        Task large = TakeAsync(100 * MB);
        Assert.False(large.IsCompleted);
        _memory.Return(40 * MB);
        await large;
        Task next = TakeAsync(2 * MB);
        Assert.False(next.IsCompleted);
        _memory.Return(100 * MB);
        await next;
    }

    [Fact]
    public async Task CancelledWait_TakesNothing_AndLetsTheNextOneIn()
    {
        using var stop = new CancellationTokenSource();
        await TakeAsync(40 * MB);
        Task cancelled = _memory.TakeAsync(30 * MB, stop.Token);
        Task next = TakeAsync(2 * MB);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await next;
        Assert.Equal(42 * MB, _memory.TakenBytes);
    }

    [Fact]
    public void Responses_GetSmaller_TheLessMemoryThereIs()
    {
        Assert.Equal(48 * MB / 32, _memory.AnswerBytesMax);
        _memory.Take(32 * MB);
        Assert.Equal(MB / 2, _memory.AnswerBytesMax);
        _memory.Take(100 * MB);
        Assert.Equal(RequestMemory.UncountedBytes, _memory.AnswerBytesMax);
        _memory.Return(132 * MB);
        Assert.Equal(0, _memory.TakenBytes);
    }

    [Fact]
    public async Task ClientThatDoesNothing_IsWaitedFor_UntilOthersNeedItsMemory()
    {
        var time = new FakeTimeProvider();
        var client = new TaskCompletionSource();
        Task<bool> waiting = _memory.AwaitClientAsync(client.Task, time);
        time.Advance(RequestMemory.DefaultPatience);
        await TakeAsync(40 * MB);
        Task next = TakeAsync(40 * MB);
        await Poll.AdvanceUntilAsync(() => time.Advance(RequestMemory.DefaultPatience), () => waiting.IsCompleted);
        Assert.False(await waiting);
        _memory.Return(40 * MB);
        await next;
        Task<bool> second = _memory.AwaitClientAsync(client.Task, time);
        client.SetResult();
        Assert.True(await second);
    }

    [Fact]
    public async Task ManyAtOnce_StayBelowTheLimit_AndReturnEverything()
    {
        long mostTaken = 0;
        await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(seed =>
                    Task.Run(async () =>
                    {
                        var random = new Random(seed);
                        for (int i = 0; i < 3_000; i++)
                        {
                            long bytes = random.Next(3) == 0 ? random.NextInt64(1, 20 * MB) : random.NextInt64(1, MB);
                            using var stop = new CancellationTokenSource();
                            Task taking = _memory.TakeAsync(bytes, stop.Token);
                            if (random.Next(4) == 0)
                            {
                                await stop.CancelAsync();
                            }
                            await taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                            if (taking.IsCompletedSuccessfully)
                            {
                                InterlockedMax(ref mostTaken, _memory.TakenBytes);
                                await Task.Yield();
                                _memory.Return(bytes);
                            }
                        }
                    })
                )
        );
        Assert.InRange(mostTaken, 1, _memory.BytesMax);
        Assert.Equal((0, false), (_memory.TakenBytes, _memory.IsShort));
    }

    private Task TakeAsync(long bytes) => _memory.TakeAsync(bytes, TestContext.Current.CancellationToken);

    private static void InterlockedMax(ref long target, long value)
    {
        for (long seen = Volatile.Read(ref target); seen < value; seen = Volatile.Read(ref target))
        {
            Interlocked.CompareExchange(ref target, value, seen);
        }
    }
}
