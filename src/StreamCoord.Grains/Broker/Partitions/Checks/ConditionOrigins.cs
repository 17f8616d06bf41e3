using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>Refuses the conditions whose offsets were read from an earlier topic of the same name. Pure.</summary>
internal static class ConditionOrigins
{
    public static AppendReply? FindRefusal(string topic, TopicId topicId, IReadOnlyList<ConditionOrigin> origins)
    {
        if (origins.All(origin => origin.TopicId == topicId))
        {
            return null;
        }
        string message =
            $"Topic '{topic}' was deleted and created again after the key was read, so nothing was written. Read the key again.";
        return AppendReply.Refused(ErrorCode.PolicyViolation, message) with
        {
            Conflicts =
            [
                .. from origin in origins
                where origin.TopicId != topicId
                select new AppendConflict(origin.RecordIndex, Offset.None, IsWithinBatch: false, message) { IsOfAnotherTopic = true },
            ],
        };
    }
}
