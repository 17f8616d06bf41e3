using StreamCoord.Shares;

namespace StreamCoord.Client.Tests.Queues;

[RunsIn(TestTier.Fast)]
public sealed class QueueDefinitionTests
{
    [Fact]
    public void EachQueue_HasAValidDeadLetterTopicOfItsOwn()
    {
        string[] queues = ["team-mail", "team/mail", "team mail", "заказы", "письма", new('q', 250), new('q', 251)];

        string[] topics = Array.ConvertAll(queues, queue => new QueueDefinition(queue, "jobs").DeadLetterTopic);

        Assert.Equal(["dlq.team-mail", "dlq.team-mail-3ac5ccff"], topics[..2]);
        Assert.Distinct(topics);
        Assert.All(topics, topic => Assert.Null(TopicName.Check(topic)));
    }
}
