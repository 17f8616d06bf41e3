using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Reads the ACLs, users and quotas of another cluster.</summary>
public static class SecurityReads
{
    /// <summary>Reads all ACLs. Returns null if the cluster has no authorization.</summary>
    public static async Task<AclBinding[]?> ReadAclsAsync(this KafkaCluster cluster, CancellationToken stop)
    {
        const sbyte Any = 1;
        var request = new DescribeAclsRequest
        {
            ResourceTypeFilter = Any,
            ResourceNameFilter = null,
            PatternTypeFilter = Any,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = Any,
            PermissionType = Any,
        };
        try
        {
            var response = await cluster.AskAsync<DescribeAclsRequest, DescribeAclsResponse>(null, request, (1, 3), stop);
            KafkaClientException.ThrowIfFailed(response.ErrorCode, "read the ACLs");
            return
            [
                .. from resource in response.Resources
                let pattern = new AclPattern(
                    (AclResourceType)resource.ResourceType,
                    resource.ResourceName,
                    (AclPatternType)resource.PatternType
                )
                from acl in resource.Acls
                select new AclBinding(pattern, new(acl.Principal, acl.Host, (AclOperation)acl.Operation, (AclEffect)acl.PermissionType)),
            ];
        }
        catch (KafkaClientException failure) when (failure.IsUnsupported)
        {
            return null;
        }
    }

    /// <summary>Lists the SCRAM users. Needs Kafka 2.7.</summary>
    public static async Task<string[]> ListUsersAsync(this KafkaCluster cluster, CancellationToken stop)
    {
        var response = await cluster.AskAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
            null,
            new() { Users = null },
            (0, 0),
            stop
        );
        KafkaClientException.ThrowIfFailed(response.ErrorCode, "list the users");
        return [.. response.Results.Select(result => result.User)];
    }

    /// <summary>Counts the users and clients that have quotas. Needs Kafka 2.6.</summary>
    public static async Task<int> CountQuotasAsync(this KafkaCluster cluster, CancellationToken stop)
    {
        var response = await cluster.AskAsync<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(null, new(), (0, 1), stop);
        KafkaClientException.ThrowIfFailed(response.ErrorCode, "list the quotas");
        return response.Entries?.Count ?? 0;
    }
}
