using StreamCoord.Figures;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>Notes who reads each topic, so that its description can name the readers without a group. Thread-safe.</summary>
internal sealed class ReaderNotes(RecentReaders? readers = null, ITopicNames? names = null)
{
    public void NoteGroupUse(KafkaRequestContext context) => Note(RecentReaders.InGroups, context);

    public void NoteFetch(FetchRound round, KafkaRequestContext context)
    {
        string? previous = null;
        foreach ((FetchTarget target, var answer) in round.Answers)
        {
            if (answer.ErrorCode == 0 && target.Topic is { } topic && topic != previous && names?.FindId(previous = topic) is { } id)
            {
                Note(id, context);
            }
        }
    }

    private void Note(TopicId topic, KafkaRequestContext context)
    {
        string client = context.Client.DescribeAs(context.ClientId);
        if (readers?.IsDue(topic, client) == true)
        {
            readers.Note(topic, client);
        }
    }
}
