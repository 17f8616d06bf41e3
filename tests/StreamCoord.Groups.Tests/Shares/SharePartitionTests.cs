using StreamCoord.Clocks;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Shares;
using StreamCoord.Groups.Storage;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Tests.Shares;

public sealed class SharePartitionTests
{
    private static readonly ShareSettings Defaults = new ShareConfigs(new()).Read(
        new Dictionary<string, string> { [ShareConfigs.DeadLetterTopic] = "" }
    );

    private static readonly string FirstHead = $"0000{0:X32}{5:X16}{3:X8}{1_028:X16}{0:X16}{1:X16}01";

    private readonly SharePartition _partition = new(new(new(0), new Dictionary<long, byte[]?>()), 0, Defaults, 0);

    [Fact]
    public void ExponentialBackoff_Doubles_UpToItsMaximum()
    {
        _partition.Settings = Defaults with { BackoffMs = 2_000, BackoffMsMax = 10_000, DoublesBackoff = true };
        _partition.Admit(0, 0, 0, 0);
        long nowMs = 0;
        foreach (int expectedMs in new[] { 2_000, 4_000, 8_000, 12_500 })
        {
            _partition.Acquire(0, "m", nowMs);
            _partition.Release("m", nowMs);
            Assert.InRange(_partition.NextDeadlineMs - nowMs, expectedMs * 0.8, Math.Min(10_000, expectedMs * 1.2));
            _partition.Advance(nowMs = _partition.NextDeadlineMs);
        }
    }

    [Theory]
    [InlineData(8, "0 2")]
    [InlineData(-8, "")]
    public void AJumpOfTheWallClock_MovesDelays_ButNoLock(int hours, string available)
    {
        const long HourMs = TimeSpan.MillisecondsPerHour;
        _partition.Admit(0, 0, 7 * HourMs, 0);
        _partition.Admit(1, 0, 9 * HourMs, 0);
        _partition.Admit(2, 0, 0, 0);
        _partition.Admit(3, 0, 0, 0);
        _partition.Admit(4, 0, long.MaxValue, 0);
        _partition.Acquire(2, "m", 0);
        _partition.Acquire(3, "m", 0);
        _partition.Acknowledge("m", [new(2, 2, AcknowledgeType.Release) { DelayMs = HourMs }], 0);
        var now = new ClockReading(hours * HourMs, 0, null);

        _partition.FollowClock(now);
        _partition.Advance(0);

        Assert.Equal(available, string.Join(' ', Enumerable.Range(0, 5).Where(offset => _partition.FindAvailable(offset) is not null)));
        Assert.Equal((1, Defaults.LockDurationMs), (_partition.InFlight, _partition.NextDeadlineMs));
        _partition.Advance(HourMs);
        Assert.Equal((hours > 0, true), (_partition.FindAvailable(1) is not null, _partition.FindAvailable(2) is not null));
        Assert.Null(new SharePartition(_partition.TakeChanges(now), 5, Defaults, 1_000 * HourMs).FindAvailable(4));
    }

    [Fact]
    public void AStoredLock_OfThePreviousLeader_OutlastsAJumpOfTheWallClock()
    {
        _partition.Admit(0, 0, 0, 0);
        _partition.Acquire(0, "m", 0, isStored: true);
        _partition.Acknowledge("m", [new(0, 0, AcknowledgeType.Renew) { LockMs = 1_800_000 }], 0);
        var next = new SharePartition(_partition.TakeChanges(0), 1, Defaults, 0);

        next.FollowClock(new ClockReading(TimeSpan.MillisecondsPerDay, 0, null));

        Assert.Equal(1_800_000, next.NextDeadlineMs);
    }

    [Fact]
    public void ASavedPartition_Returns_WithoutTheJobsThatTransactionsHaveCompleted()
    {
        var group = new ShareGroup("g");
        (TopicIdPartition id, Guid writer) = (new(new TopicId(Guid.NewGuid()), 0), Guid.NewGuid());
        group.Open(id, writer, 0, 1);
        Enumerable.Range(0, 3).ToList().ForEach(offset => _partition.Admit(offset, 0, 0, 0));
        group.TryWrite(id, writer, 1, _partition.TakeChanges(0));
        group.Completions.Add(id, 1, producerId: 7);
        group.Completions.EndTransaction(7, isCommit: true);
        ShareRecord[] saved = [.. group.Save(id, Defaults, 0)];
        group.Delete();

        group.Restore(saved[..^1]);
        Assert.Empty(group.Heads);
        group.Restore(saved);

        Assert.False(group.IsWriter(id, writer));
        var next = new SharePartition(group.Open(id, Guid.NewGuid(), null, 1)!, 3, Defaults, 0);
        Assert.Equal([0, null, 0], Enumerable.Range(0, 3).Select(offset => next.FindAvailable(offset)));
    }

    [Fact]
    public void AStoredLock_HoldsAtTheNextLeader_WhereOnlyItsWorkerContinues()
    {
        Enumerable.Range(0, 3).ToList().ForEach(offset => _partition.Admit(offset, 0, 0, 0));
        _partition.Acquire(0, "m", 0, isStored: true);
        _partition.Acquire(1, "m", 0, isStored: true);
        _partition.Acquire(2, "m", 0);

        var next = new SharePartition(_partition.TakeChanges(0), 3, Defaults, 1_000);

        Assert.Equal([null, null, 0], Enumerable.Range(0, 3).Select(offset => next.FindAvailable(offset)));
        Assert.Equal(ErrorCode.InvalidRecordState, Answer(AcknowledgeType.Accept, delivery: 0));
        Assert.Equal(ErrorCode.InvalidRecordState, Answer(AcknowledgeType.Accept, delivery: 2));
        Assert.Equal(ErrorCode.InvalidRecordState, Answer(AcknowledgeType.Return, delivery: 1));
        long version = next.Version;
        Assert.Equal((ErrorCode.None, true), (Answer(AcknowledgeType.Renew, delivery: 1), next.Version > version));
        next.Advance(Defaults.LockDurationMs);
        Assert.Equal((null, 1), (next.FindAvailable(0), next.FindAvailable(1)));
        Assert.Equal(ErrorCode.None, Answer(AcknowledgeType.Accept, delivery: 1));

        ErrorCode Answer(AcknowledgeType type, int delivery) =>
            next.Acknowledge("m", [new(0, 0, type) { Delivery = delivery }], 2_000).Error;
    }

    [Fact]
    public void ARenewal_LastsAsLongAsItsWorkerExpects_AfterTheDurationWasLowered()
    {
        _partition.Admit(0, 0, 0, 0);
        _partition.Acquire(0, "m", 0);
        _partition.Settings = Defaults with { LockDurationMs = 1_000 };

        _partition.Acknowledge("m", [new(0, 0, AcknowledgeType.Renew) { LockMs = 30_000 }], 10_000);

        Assert.Equal(40_000, _partition.NextDeadlineMs);
    }

    [Fact]
    public void ALateRelease_DoesNotEndTheWorkersNextDelivery()
    {
        Acknowledgement release = new(0, 0, AcknowledgeType.Release, DelayMs: 0) { Delivery = 1 };
        _partition.Admit(0, 0, 0, 0);
        _partition.Acquire(0, "m", 0);
        _partition.Acknowledge("m", [release], 0);
        _partition.Acquire(0, "m", 0);

        Assert.Equal((ErrorCode.InvalidRecordState, 1), (_partition.Acknowledge("m", [release], 0).Error, _partition.InFlight));
    }

    [Fact]
    public void Retention_CountsUnfinishedAndUnreadRecords_Once()
    {
        Enumerable.Range(0, 3).ToList().ForEach(offset => _partition.Admit(offset, 0, 0, 0));
        _partition.Acquire(1, "m", 0);
        _partition.Acknowledge("m", [new(1, 1, AcknowledgeType.Accept)], 0);

        Assert.Equal(9, _partition.SkipDeleted(10));
        Assert.Equal(
            0,
            new SharePartition(new(_partition.TakeChanges(0).Head, new Dictionary<long, byte[]?>()), 20, Defaults, 0).SkipDeleted(10)
        );
    }

    [Fact]
    public void Retention_DuringARead_IsCountedOnce_ButAGapIsNot()
    {
        _partition.SkipAfterRead(0, 12, logStart: 10);
        _partition.SkipDeleted(10);

        Assert.Equal((10, 12), (_partition.Deleted, _partition.End));
    }

    [Fact]
    public void Retention_BehindAHeldRecord_KeepsTheOrderOfItsKey()
    {
        Enumerable.Range(0, 3).ToList().ForEach(offset => _partition.Admit(offset, 7, 0, 0));
        _partition.Acquire(0, "m", 0);

        _partition.Skip(0, 2);

        Assert.Null(_partition.FindNext(0, 3));
        _partition.Acknowledge("m", [new(0, 0, AcknowledgeType.Accept)], 0);
        Assert.Equal(2, _partition.FindNext(0, 3));
    }

    [Fact]
    public void TheStoredFormat_Stays()
    {
        _partition.Settings = Defaults with { DeadLetterTopic = "dlq" };
        _partition.Admit(1_025, 0, 0, 0);
        _partition.Admit(1_027, 7, 9, 0);
        _partition.Acquire(1_025, "m", 0);
        _partition.Acknowledge("m", [new(1_025, 1_025, AcknowledgeType.Reject, Reason: "x")], 0);
        var group = new ShareGroup("g");
        group.Open(default, Guid.Empty, 0, 3);
        group.TryWrite(default, Guid.Empty, 5, _partition.TakeChanges(0));

        IReadOnlyList<ShareRecord> records = group.TakeRecords();

        Assert.Equal($"03E80267{0:X32}{0:X8}{1:X16}", Convert.ToHexString(ShareRecords.Key("g", records[1])));
        Assert.Equal($"000003010C02780203{9:X16}{7:X16}", Convert.ToHexString(records[1].Value!));
        Assert.Equal($"{FirstHead}{1_025:X16}0200{0:X96}", Convert.ToHexString(records[2].Value!));
    }

    [Fact]
    public void AHeadOfTheFirstRelease_Opens()
    {
        var group = new ShareGroup("g");

        group.Apply(new(default, -1, Convert.FromHexString(FirstHead)));

        Assert.Equal(new ShareHead(1_028, 0, 1, IsArchiving: true), Assert.Single(group.Heads).Head);
    }

    [Theory]
    [InlineData(AcknowledgeType.Release)]
    [InlineData(AcknowledgeType.Return)]
    public void ARecordThatIsDeletedWhileItIsHeld_IsCountedWhenItReturns(AcknowledgeType type)
    {
        _partition.Admit(0, 0, 0, 0);
        _partition.Acquire(0, "m", 0);
        _partition.SkipDeleted(1);

        _partition.Acknowledge("m", [new(0, 0, type, DelayMs: 5_000)], 0);

        Assert.True(_partition.Describe(default, 1) is { Depth: 0, Deleted: 1 });
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(25)]
    public void TheLastDelivery_IsAlone(int limit)
    {
        _partition.Settings = Defaults with { DeliveryLimit = limit };

        Assert.Equal((false, true), (_partition.IsSuspect(0), _partition.IsSuspect(limit - 1)));
    }

    [Fact]
    public void CompletionsBehindOneKey_WriteFewBytes_AndLeaveNoPatch()
    {
        Enumerable.Range(0, 3_000).ToList().ForEach(offset => _partition.Admit(offset, 7, 0, 0));
        _partition.TakeChanges(0, mayPatch: true);
        long sizeBytes = 0;

        for (int offset = 0; offset < 2_500; offset++)
        {
            _partition.Acquire(offset, "m", 0);
            _partition.Acknowledge("m", [new(offset, offset, AcknowledgeType.Accept)], 0);
            sizeBytes += _partition.TakeChanges(0, mayPatch: true).Pages.Values.Sum(page => page?.Length ?? 0);
        }
        _partition.Advance(_partition.NextDeadlineMs);

        Assert.InRange(sizeBytes / 2_500, 1, 50);
        Assert.Equal([2], _partition.TakeChanges(0, mayPatch: true).Pages.Where(page => page.Value is not null).Select(page => page.Key));
        Assert.Equal(long.MaxValue, _partition.NextDeadlineMs);
    }

    [Fact]
    public void Members_SharePartitionsEvenly_UntilTheirSessionsEnd()
    {
        TopicImage topics = TopicImage.Empty.With("t", new("t", TopicId.NewId(), 3));
        var members = new ShareMembers("g");

        ErrorCode[] joined =
        [
            .. Enumerable
                .Range(0, 5)
                .Select(i => members.Heartbeat(new() { MemberId = $"{i}", TopicNames = ["t"] }, topics, Defaults, 4, i).Error),
        ];

        Assert.Equal(ErrorCode.GroupMaxSizeReached, joined[^1]);
        Assert.Equal("001122", string.Concat(string.Concat(Assignments(10)).Order()));
        Assert.Equal([1, 1, 2, 2], Assignments(10).Select(partitions => partitions.Length).Order());
        Assert.Equal(["012"], Assignments(45_002));

        IEnumerable<string> Assignments(long nowMs) =>
            members.Describe(topics, nowMs).Members.Select(member => string.Concat(member.Assignment[0].Partitions));
    }
}
