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
    /// <summary>The topic named by the grain key, which is a topic or a partition.</summary>
    private string TopicOfKey => TopicPartition.TryParse(Key, out TopicPartition partition) ? partition.Topic : Key;

    /// <summary>Gets an argument by position.</summary>
    public T Argument<T>(int place) => (T)Arguments(place)!;

    /// <summary>Authorizes an operation on the grain's topic.</summary>
    public ErrorCode Topic(AclOperation operation) =>
        AllowsTopic(operation, TopicOfKey) ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed;

    /// <summary>Authorizes an operation on the grain's topic, and rejects internal topics.</summary>
    public ErrorCode OwnTopic(AclOperation operation) =>
        TopicName.IsInternal(TopicOfKey) ? ErrorCode.InvalidTopicException : Topic(operation);

    /// <summary>Authorizes an operation on all the given topics.</summary>
    public ErrorCode Topics(AclOperation operation, IEnumerable<string> names) =>
        names.All(name => AllowsTopic(operation, name)) ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed;

    /// <summary>Authorizes creating the grain's topic.</summary>
    public ErrorCode Creation() => Access.AllowsCluster(AclOperation.Create) ? ErrorCode.None : Topic(AclOperation.Create);

    /// <summary>Authorizes an operation on the grain's group.</summary>
    public ErrorCode Group(AclOperation operation) =>
        Access.Allows(operation, AclResourceType.Group, Key) ? ErrorCode.None : ErrorCode.GroupAuthorizationFailed;

    /// <summary>Authorizes an operation on a transactional id. A null id is always allowed.</summary>
    public ErrorCode Transaction(AclOperation operation, string? id) =>
        id is null || Access.Allows(operation, AclResourceType.TransactionalId, id)
            ? ErrorCode.None
            : ErrorCode.TransactionalIdAuthorizationFailed;

    /// <summary>Authorizes an operation on the cluster.</summary>
    public ErrorCode Cluster(AclOperation operation) =>
        Access.AllowsCluster(operation) ? ErrorCode.None : ErrorCode.ClusterAuthorizationFailed;

    private bool AllowsTopic(AclOperation operation, string name) =>
        (name != IZNodeTreeGrain.TreeName || operation != AclOperation.Read || Access.ReadsTree)
        && !JournalTopics.Contains(name)
        && Access.Allows(operation, AclResourceType.Topic, name);
}
