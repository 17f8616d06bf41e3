using System.Globalization;
using StreamCoord.Brokers;
using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Handlers;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Configs;

/// <summary>Changes the configurations of topics, groups, brokers and subscriptions for clients. Safe for concurrent use.</summary>
internal sealed class ConfigAlteration(
    IGrainFactory grains,
    TopicChanges topics,
    IBrokerSettings brokers,
    BrokerLoggers loggers,
    ISubscriptions subscriptions
)
{
    /// <summary>The error for a resource that appears twice in a request.</summary>
    public static TopicReply Ambiguous { get; } =
        TopicReply.Refused(ErrorCode.InvalidRequest, "The request names the resource more than once.");

    /// <summary>
    /// Returns the authorization error for an operation on a resource's configuration, or null. Brokers require cluster permission.
    /// </summary>
    public static TopicReply? Refusal(IAccess access, AclOperation operation, sbyte resourceType, string resourceName)
    {
        return (ConfigResourceType)resourceType switch
        {
            ConfigResourceType.Topic => access.AllowsTopic(operation, resourceName)
                ? null
                : TopicReply.Refused(ErrorCode.TopicAuthorizationFailed, Access.Refusal(operation)),
            ConfigResourceType.Group => access.AllowsGroup(operation, resourceName)
                ? null
                : TopicReply.Refused(ErrorCode.GroupAuthorizationFailed, Access.Refusal(operation)),
            _ => access.AllowsCluster(operation)
                ? null
                : TopicReply.Refused(ErrorCode.ClusterAuthorizationFailed, Access.Refusal(operation)),
        };
    }

    /// <summary>Applies all changes, or none if any is invalid.</summary>
    public Task<TopicReply> AlterAsync(sbyte resourceType, string resourceName, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        return (ConfigResourceType)resourceType switch
        {
            ConfigResourceType.Topic when TopicName.Check(resourceName) is { } illegal => Task.FromResult(
                TopicReply.Refused(ErrorCode.InvalidTopicException, illegal)
            ),
            ConfigResourceType.Topic => AlterTopicAsync(resourceName, changes, validateOnly),
            ConfigResourceType.Group when resourceName.Length == 0 => Refuse("The group id must not be empty."),
            ConfigResourceType.Group => AlterGroupAsync(grains.GetGrain<IGroupConfigGrain>(resourceName), changes, validateOnly),
            ConfigResourceType.Broker when resourceName.Length == 0 => AlterBrokerAsync(null, changes, validateOnly),
            ConfigResourceType.Broker => int.TryParse(resourceName, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                ? AlterBrokerAsync(new NodeId(id), changes, validateOnly)
                : Refuse($"'{resourceName}' is not a valid broker id."),
            ConfigResourceType.BrokerLogger => AlterLoggersAsync(resourceName, changes, validateOnly),
            ConfigResourceType.ClientMetrics => AlterSubscriptionAsync(resourceName, changes, validateOnly),
            _ => Refuse(
                $"Cannot alter resource type {resourceType}: only topics ({(sbyte)ConfigResourceType.Topic}), "
                    + $"brokers ({(sbyte)ConfigResourceType.Broker}), their loggers ({(sbyte)ConfigResourceType.BrokerLogger}), "
                    + $"client metrics ({(sbyte)ConfigResourceType.ClientMetrics}) "
                    + $"and groups ({(sbyte)ConfigResourceType.Group}) are supported."
            ),
        };
    }

    // These requests have no timeout.
    private async Task<TopicReply> AlterTopicAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        try
        {
            return await TopicHandle.AlterConfigsAsync(grains, name, changes, validateOnly, async call =>
                (await topics.ChangeAsync(call, TopicChanges.WaitMsMax)).Reply
            );
        }
        catch (OperationRefusedException overtaken)
        {
            return TopicReply.Refused(overtaken.Error, overtaken.Message);
        }
    }

    private async Task<TopicReply> AlterBrokerAsync(NodeId? broker, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        ConfigReply reply = await brokers.AlterAsync(broker, changes, validateOnly);
        return new TopicReply(reply.Error, reply.Message, null);
    }

    private async Task<TopicReply> AlterLoggersAsync(string broker, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        ConfigReply reply = await loggers.AlterAsync(broker, changes, validateOnly);
        return new TopicReply(reply.Error, reply.Message, null);
    }

    private async Task<TopicReply> AlterSubscriptionAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        ConfigReply reply = await subscriptions.AlterAsync(name, changes, validateOnly);
        return new TopicReply(reply.Error, reply.Message, null);
    }

    private static async Task<TopicReply> AlterGroupAsync(IGroupConfigGrain group, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        GroupConfigReply reply = await group.Alter(changes, validateOnly);
        return new TopicReply(reply.Error, reply.Message, null);
    }

    private static Task<TopicReply> Refuse(string message) => Task.FromResult(TopicReply.Refused(ErrorCode.InvalidRequest, message));
}
