using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>Turns retriable errors from topic grains into exceptions, so that the work queue retries the call.</summary>
internal static class KeeperReplies
{
    /// <exception cref="TreeRefusedException">The call failed with a retriable error.</exception>
    public static void Require(TopicReply reply)
    {
        if (reply.Error is ErrorCode.UnknownServerError or ErrorCode.KafkaStorageError)
        {
            throw new TreeRefusedException(reply.Message!);
        }
    }
}
