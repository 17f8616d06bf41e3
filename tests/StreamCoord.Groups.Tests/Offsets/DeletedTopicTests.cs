using StreamCoord.Groups.Offsets;

namespace StreamCoord.Groups.Tests.Offsets;

public sealed class DeletedTopicTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AnOldOffset_IsHidden_WithoutATombstoneThatWouldDeleteAPendingNewOne(bool commits)
    {
        (TopicPartition partition, var old, var offsets) = (new("t", 0), TopicId.NewId(), new GroupOffsets());
        var committed = new CommittedOffset(new Offset(40), LeaderEpoch.Unknown, "", 0, null) { TopicId = old };
        offsets.Apply(partition, committed, new Offset(0));
        offsets.ApplyPending(7, partition, committed with { Offset = new Offset(3), TopicId = TopicId.NewId() }, new Offset(1));

        Assert.Empty(offsets.Hide([("t", old)]));
        Assert.Empty(offsets.All);
        offsets.EndTransaction(7, commits);

        Assert.Equal(commits ? 3 : null, offsets.Find(partition)?.Offset.Value);
        Assert.Equal(commits ? [] : [partition], offsets.Hide([("t", old)]));
    }
}
