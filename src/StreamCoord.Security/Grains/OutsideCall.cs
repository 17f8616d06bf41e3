using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>
/// A grain call from an app, with the checks that <see cref="GrainRights"/> applies to it. Each check returns <see cref="ErrorCode.None"/>
/// or the error to reject the call with.
/// </summary>
/// <param name="Access">The app's permissions.</param>
/// <param name="Key">The grain's key.</param>
/// <param name="Arguments">Gets an argument by position.</param>
public sealed record OutsideCall(OutsideAccess Access, string Key, Func<int, object?> Arguments)
{
    // Not in Orleans' request context, which an app can fill as it likes.
    private static readonly AsyncLocal<OutsideCall?> Running = new();

    /// <summary>The call that the current grain method serves. Null without authorization, and for calls from inside the cluster.</summary>
    public static OutsideCall? Current
    {
        get => Running.Value;
        set => Running.Value = value;
    }

    /// <summary>The topic named by the grain key, which is a topic or a partition.</summary>
    private string TopicOfKey => TopicPartition.TryParse(Key, out TopicPartition partition) ? partition.Topic : Key;

    /// <summary>The first permission that a check has found missing, such as "Write on topic 'orders'"; null if there is none.</summary>
    public string? Missing { get; private set; }

    /// <summary>Gets an argument by position.</summary>
    public T Argument<T>(int place) => (T)Arguments(place)!;

    /// <summary>Authorizes an operation on the grain's topic.</summary>
    public ErrorCode Topic(AclOperation operation) => Topics(operation, [TopicOfKey]);

    /// <summary>Authorizes an operation on the grain's topic, and rejects internal topics.</summary>
    public ErrorCode OwnTopic(AclOperation operation) =>
        TopicName.IsInternal(TopicOfKey) ? ErrorCode.InvalidTopicException : Topic(operation);

    /// <summary>Authorizes an operation on all the given topics.</summary>
    public ErrorCode Topics(AclOperation operation, IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            if (!AllowsTopic(operation, name))
            {
                return Deny(ErrorCode.TopicAuthorizationFailed, operation, $"topic '{name}'");
            }
        }
        return ErrorCode.None;
    }

    /// <summary>Authorizes creating the grain's topic.</summary>
    public ErrorCode Creation() => Access.AllowsCluster(AclOperation.Create) ? ErrorCode.None : Topic(AclOperation.Create);

    /// <summary>Authorizes an operation on the grain's group.</summary>
    public ErrorCode Group(AclOperation operation) => Group(operation, Key);

    /// <summary>Authorizes an operation on a transactional id. A null id is always allowed.</summary>
    public ErrorCode Transaction(AclOperation operation, string? id) =>
        id is null || Access.Allows(operation, AclResourceType.TransactionalId, id)
            ? ErrorCode.None
            : Deny(ErrorCode.TransactionalIdAuthorizationFailed, operation, $"transactional id '{id}'");

    /// <summary>Authorizes an operation on the cluster.</summary>
    public ErrorCode Cluster(AclOperation operation) =>
        Access.AllowsCluster(operation) ? ErrorCode.None : Deny(ErrorCode.ClusterAuthorizationFailed, operation, "the cluster");

    internal ErrorCode Group(AclOperation operation, string name) =>
        Access.Allows(operation, AclResourceType.Group, name)
            ? ErrorCode.None
            : Deny(ErrorCode.GroupAuthorizationFailed, operation, $"group '{name}'");

    internal ErrorCode Deny(ErrorCode error, AclOperation operation, string resource)
    {
        Missing ??= $"{operation} on {resource}";
        return error;
    }

    private bool AllowsTopic(AclOperation operation, string name) =>
        (name != IZNodeTreeGrain.TreeName || operation != AclOperation.Read || Access.ReadsTree)
        && !JournalTopics.Contains(name)
        && Access.Allows(operation, AclResourceType.Topic, name);
}
