using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>
/// Replicates a log in chunks through crashes, interrupted changes, disk failures and leader changes. The logs must match after catch-up,
/// with no acknowledged data lost. A failed run prints its seed; set STREAMCOORD_TEST_SEED to repeat it.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class ReplicationModelTests
{
    private const int Steps = 150;

    private static readonly int Runs = TestSeed.Repetitions(40);

    [Theory]
    [InlineData("delete", "1")]
    [InlineData("delete", "9223372036854775807")]
    [InlineData("compact", "1")]
    public async Task AFollower_BecomesWhatItsLeaderIs(string cleanupPolicy, string flushMessages)
    {
        int first = TestSeed.Next();
        for (int seed = first; seed < first + Runs; seed++)
        {
            try
            {
                await RunAsync(seed, cleanupPolicy, flushMessages);
            }
            catch (Exception exception)
            {
                Assert.Fail($"seed {seed}: {exception}");
            }
        }
    }

    private static async Task RunAsync(int seed, string cleanupPolicy, string flushMessages)
    {
        var random = new Random(seed);
        bool compacts = cleanupPolicy == "compact";
        (string, string)[] shared =
        [
            ("cleanup.policy", cleanupPolicy),
            ("segment.bytes", "900"),
            ("index.interval.bytes", "100"),
            ("segment.ms", "60000"),
            ("retention.ms", random.Next(2) == 0 ? "-1" : "200000"),
            ("delete.retention.ms", "100000"),
            ("min.cleanable.dirty.ratio", "0.1"),
            ("file.delete.delay.ms", "1000"),
        ];
        await using LogHarness leader = await LogHarness.StartAsync(configs: [.. shared, ("flush.messages", "1")]);
        leader.CommitLimit = leader.Log.Replication.CommitLimit = Offset.Zero;
        await using (LogHarness follower = await LogHarness.StartFollowerAsync([.. shared, ("flush.messages", flushMessages)]))
        {
            var model = new ReplicationModel(leader, follower, random, compacts);
            for (int step = 0; step < Steps; step++)
            {
                await model.StepAsync();
            }
            await model.FinishAsync();
        }
        await CompareNewFollowerAsync(leader, random, shared);
    }

    // An empty follower replicates a log with compaction gaps, and crashes while catching up.
    private static async Task CompareNewFollowerAsync(LogHarness leader, Random random, (string, string)[] configs)
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync(configs);
        Offset start = leader.Log.StartOffset;
        while (follower.Log.EndOffset < leader.Log.EndOffset)
        {
            Offset from = Offset.Max(follower.Log.EndOffset, start);
            using Partitions.RecordData data = (await leader.Log.Reads.ReadForReplicaAsync(from, random.Next(1, 1500))).Data;
            await follower.Log.Follower.FollowAsync(
                new FollowedChange
                {
                    BeginAt = from == start ? start : Offset.None,
                    Batches = data.Bytes,
                    MustFlush = random.Next(2) == 0,
                }
            );
            if (random.Next(4) == 0)
            {
                Offset durable = follower.Log.FlushedOffset;
                await follower.CrashAsync(random);
                Assert.True(follower.Log.EndOffset >= durable, $"{durable} was durable, {follower.Log.EndOffset} is left");
            }
        }
        Assert.Equal(ReplicaBatch.Join(await leader.ReadBatchesAsync(start)), ReplicaBatch.Join(await follower.ReadBatchesAsync(start)));
        Assert.Equal(start, follower.Log.StartOffset);
        Assert.Empty((await follower.Log.Lookups.VerifyAsync()).Damage);
    }
}
