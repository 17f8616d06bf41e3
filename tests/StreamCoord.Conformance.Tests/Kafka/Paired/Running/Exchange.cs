using StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;
using StreamCoord.Conformance.Tests.Kafka.Paired.Requests;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Running;

/// <summary>A request, with Kafka's ids, and Kafka's answer. The recording completes it, and it does not change afterwards.</summary>
internal sealed class Exchange(Step step, IKafkaBody request)
{
    public Step Step => step;

    public IKafkaBody Request => request;

    /// <inheritdoc cref="Difference.FollowsRejection"/>
    public bool FollowsRejection { get; init; }

    public Answer Kafka { get; set; } = Answer.None;

    /// <summary>The index of the request after which the answer came: its own, a later one, or none.</summary>
    public int AnsweredAfter { get; set; } = int.MaxValue;

    public Difference Differs(string path, string kafka, string ours) =>
        new(request, step.Version, path, kafka, ours) { RequestRepeats = Entries.HasRepeats(Request) };

    /// <summary>Every difference between Kafka's answer and the silo's, intended or not.</summary>
    public List<Difference> Compare(Answer ours, Aliases aliases)
    {
        if (Kafka.Outcome != ours.Outcome)
        {
            return [Differs(Difference.Outcome, Kafka.Outcome, ours.Outcome)];
        }
        List<Difference> found = Kafka.Body is null
            ? []
            : ResponseComparison.Compare(request, step.Version, Kafka.Body, ours.Body!, aliases);
        if ((Kafka.Body, ours.Body) is (ConsumerGroupHeartbeatResponse theirs, ConsumerGroupHeartbeatResponse mine))
        {
            aliases.PairEpochs(theirs, mine);
        }
        if (Kafka.HasWaited != ours.HasWaited)
        {
            found.Add(Differs(Difference.Timing, Timing(Kafka), Timing(ours)) with { OurEntry = ours.Body });
        }
        return found.ConvertAll(difference =>
            difference with
            {
                IsLast = step.IsLast,
                FollowsRejection = FollowsRejection,
                KafkasResponse = Kafka.Body,
            }
        );
    }

    private static string Timing(Answer answer) => answer.HasWaited ? "after the wait" : "at once";
}
