using StreamCoord.Groups;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord;

/// <summary>The rules for topic names: those of Apache Kafka.</summary>
internal static class TopicName
{
    /// <summary>The longest legal name, in characters.</summary>
    public const int LengthMax = 249;

    /// <summary>Kafka's cluster metadata topic.</summary>
    private const string ClusterMetadata = "__cluster_metadata";

    /// <summary>Kafka's share group state topic.</summary>
    private const string ShareGroupState = "__share_group_state";

    /// <summary>Returns an error message, or null if the name is valid.</summary>
    public static string? Check(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return "A topic name must not be empty.";
        }
        if (name.Length > LengthMax)
        {
            return $"A topic name has at most {LengthMax} characters, this one has {name.Length}.";
        }
        if (name is "." or "..")
        {
            return "A topic cannot be named '.' or '..'.";
        }
        foreach (char c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
            {
                return "A topic name consists of the characters a-z, A-Z, 0-9, '.', '_' and '-'.";
            }
        }
        return null;
    }

    /// <summary>
    /// Normalizes a name for collision checks. Metric names do not distinguish '.' from '_', so a topic that differs from an existing one
    /// only in these is rejected.
    /// </summary>
    public static string Fold(string name) => name.Replace('.', '_');

    /// <summary>Whether a topic is internal. Clients cannot create, delete or write to internal topics.</summary>
    public static bool IsInternal(string name) =>
        name
            is CoordinatorTopics.ConsumerOffsets
                or CoordinatorTopics.TransactionState
                or IZNodeTreeGrain.TreeName
                or JournalTopics.Events
                or JournalTopics.Figures
                or ClusterMetadata
                or ShareGroupState;
}
