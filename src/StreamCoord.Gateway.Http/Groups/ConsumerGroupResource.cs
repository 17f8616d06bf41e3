using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>Groups and their members under /v3/clusters/{cluster_id}/consumer-groups, of both protocols. Thread-safe.</summary>
internal sealed class ConsumerGroupResource(GroupReader groups, ClusterIdentity cluster)
{
    public async Task<V3List<KafkaConsumerGroup>> ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        IReadOnlyList<GroupView> all = await groups.ListAsync(context, group =>
            context.AllowsCluster(AclOperation.Describe) || context.AllowsGroup(AclOperation.Describe, group)
        );
        var links = new V3Links(context.Request, cluster);
        return links.List(
            "KafkaConsumerGroupList",
            "/consumer-groups",
            all.Select(group => new GroupModels(links, group).Group(cluster.NodeId))
        );
    }

    public async Task<KafkaConsumerGroup> GetAsync(HttpContext context)
    {
        GroupView group = await FindAsync(context);
        return ModelsOf(context, group).Group(cluster.NodeId);
    }

    public async Task<V3List<KafkaConsumer>> ListConsumersAsync(HttpContext context)
    {
        GroupView group = await FindAsync(context);
        return ModelsOf(context, group).Consumers();
    }

    public async Task<KafkaConsumer> GetConsumerAsync(HttpContext context)
    {
        GroupView group = await FindAsync(context);
        GroupMemberView member = RequireMember(context, group);
        return ModelsOf(context, group).Consumer(member);
    }

    public async Task<V3List<KafkaConsumerAssignment>> ListAssignmentsAsync(HttpContext context)
    {
        GroupView group = await FindAsync(context);
        GroupMemberView member = RequireMember(context, group);
        return ModelsOf(context, group).Assignments(member);
    }

    public async Task<KafkaConsumerAssignment> GetAssignmentAsync(HttpContext context)
    {
        var partition = new TopicPartition(RequestParameters.Topic(context), RequestParameters.Partition(context));
        GroupView group = await FindAsync(context);
        GroupMemberView member = RequireMember(context, group);
        if (!member.Assignment.Contains(partition))
        {
            RequestException.Throw(GatewayErrors.NotFound($"Consumer {member.MemberId} is not assigned partition {partition}."));
        }
        return ModelsOf(context, group).Assignment(member, partition);
    }

    private Task<GroupView> FindAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return groups.GetAsync(RequestParameters.Group(context));
    }

    private static GroupMemberView RequireMember(HttpContext context, GroupView group)
    {
        string id = RequestParameters.Route(context, "consumer");
        return group.Members.FirstOrDefault(member => member.MemberId == id)
            ?? throw new RequestException(GatewayErrors.NotFound($"Consumer {id} is not a member of group {group.GroupId}."));
    }

    private GroupModels ModelsOf(HttpContext context, GroupView group) => new(new V3Links(context.Request, cluster), group);
}
