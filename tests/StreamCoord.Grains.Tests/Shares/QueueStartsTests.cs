using StreamCoord.Grains.Shares;
using StreamCoord.Log;

namespace StreamCoord.Grains.Tests.Shares;

/// <summary>Tests what a silo keeps for a queue, depending on whether the queue's coordinator answers.</summary>
public sealed class QueueStartsTests
{
    private static readonly TopicId Jobs = new(new Guid(1, 0, 0, new byte[8]));
    private static readonly TopicId Other = new(new Guid(2, 0, 0, new byte[8]));
    private static readonly Offset End = new(100);
    private static readonly StartList NoAnswer = new(null);
    private static readonly QueueStarts Queue = new("q", 1_000, NoAnswer) { Refusal = new("q", "It is full.") };

    [Fact]
    public void AnAnswer_ReleasesFinishedJobs_AndOtherTopics()
    {
        QueueStarts[] known = Queue.WithAnswer(StartingAt(7), last: StartingAt(4));

        Assert.Equal((new Offset(7), End), (HoldsOf(known, Jobs).FindNeeded(End), HoldsOf(known, Other).FindNeeded(End)));
    }

    // Since its last answer, the queue may have been rewound, or have got another topic.
    [Fact]
    public void WithoutAnAnswer_TheLastOneReleasesNothing()
    {
        QueueStarts[] known = Queue.WithAnswer(NoAnswer, last: StartingAt(4));

        Assert.All([Jobs, Other], topic => Assert.Equal(Offset.Zero, HoldsOf(known, topic).FindIndispensable(End)));
    }

    [Fact]
    public void WithoutAnAnswer_OnlyTheLastKnownTopics_RefuseProducers()
    {
        QueueStarts[] known = Queue.WithAnswer(NoAnswer, last: StartingAt(4));

        Assert.Equal([Jobs], ((TopicId[])[Jobs, Other]).Where(topic => known.Any(each => each.Find(topic, "t", 0)?.Refusal is not null)));
    }

    private static StartList StartingAt(long start) => new(new() { [Jobs] = new() { [0] = start } });

    private static RecordHolds HoldsOf(QueueStarts[] known, TopicId topic) =>
        new([.. known.Select(each => each.Find(topic, "t", 0)).OfType<RecordHold>()]);
}
