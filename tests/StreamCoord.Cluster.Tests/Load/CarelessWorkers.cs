using System.Collections.Concurrent;
using System.Diagnostics;
using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// Workers that stall until another has their record, and answer late and twice. Checks that under one leader a lock is exclusive, and that
/// the extra answers change nothing. Thread-safe.
/// </summary>
internal sealed class CarelessWorkers(IGrainFactory grains, StreamCoordClient client, string topic)
{
    private const string Group = "careless";
    private const int LockMs = 15_000;

    private readonly IQueueGrain _queue = grains.GetGrain<IQueueGrain>(Group);
    private readonly ConcurrentDictionary<(int Partition, long Offset), Hold> _holds = new();
    private int _lateAnswers;

    public bool HasAnsweredLate => Volatile.Read(ref _lateAnswers) > 0;

    public async Task RunAsync(CancellationToken enough)
    {
        await client.Groups.AlterConfigsAsync(
            Group,
            [new(ShareConfigs.LockDurationMs, $"{LockMs}"), new(ShareConfigs.DeliveryLimit, "10")],
            enough
        );
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => WorkAsync(new Random(TestSeed.Next()), enough)));
        Assert.All(await client.Queue(topic).DescribeAsync(Group, CancellationToken.None), partition =>
            Assert.Equal(0, partition.Failures)
        );
    }

    private async Task WorkAsync(Random random, CancellationToken enough)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!enough.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                await TakeAsync(stalls: random.Next(8) == 0);
            }
            catch (Exception failure) when (failure is OrleansException or TimeoutException or StreamCoordException)
            {
                // A silo was killed. What this worker held counts as stalled.
            }
        }
    }

    private async Task TakeAsync(bool stalls)
    {
        var hold = new Hold($"{Guid.NewGuid()}", Stopwatch.GetTimestamp(), (await client.Topics.FindAsync(topic))!);
        TakeReply reply = await _queue.Take(topic, new(hold.MemberId, 1, 1_024, 500) { StartsAtEarliest = true });
        foreach (TakenRecords taken in reply.Partitions.Where(taken => taken.Count > 0))
        {
            (TopicPartition partition, long offset) = (taken.Partition.Named, taken.Acquired[0].First);
            Hold first = _holds.GetOrAdd((partition.Partition, offset), hold);
            if (first != hold)
            {
                await RequireEndedAsync(first, partition.Partition);
                _holds[(partition.Partition, offset)] = hold;
                await AnswerAsync(first, AcknowledgeType.Reject);
                Interlocked.Increment(ref _lateAnswers);
            }
            if ((!stalls || first != hold) && (await AnswerAsync(hold, AcknowledgeType.Accept)).Error == ErrorCode.None)
            {
                await AnswerAsync(hold, AcknowledgeType.Reject);
            }

            Task<GroupReply> AnswerAsync(Hold by, AcknowledgeType type) =>
                _queue.Acknowledge(partition, by.MemberId, [new(offset, offset, type)]);
        }
    }

    // The topic's description can learn of a new leader after the workers do.
    private Task RequireEndedAsync(Hold hold, int partition) =>
        Stopwatch.GetElapsedTime(hold.Since).TotalMilliseconds >= LockMs
            ? Task.CompletedTask
            : Poll.UntilAsync(async () =>
                (await client.Topics.FindAsync(topic))!.Partitions[partition].Epoch > hold.Before.Partitions[partition].Epoch
            );

    private sealed record Hold(string MemberId, long Since, TopicDescription Before);
}
