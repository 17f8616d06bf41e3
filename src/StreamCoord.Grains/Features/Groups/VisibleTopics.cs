using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Groups.Consumer;
using StreamCoord.Security;

namespace StreamCoord.Grains.Groups;

/// <summary>This silo's topics, together with the ACLs that decide which of them a member's pattern matches. Thread-safe.</summary>
internal sealed class VisibleTopics(TopicImages topics, AuthorizationOptions options, Lazy<ISecurityStore> store)
{
    public const string Loading = "The coordinator is loading the ACLs. Try again.";

    // Replaced when the ACLs change, which makes groups resolve their patterns again. A race costs only one more resolution.
    private volatile Permissions? _permissions;

    /// <summary>False until the ACLs are read. Without them, members would lose or gain topics.</summary>
    public bool IsLoaded => !options.Enabled || store.Value.Loaded.IsCompletedSuccessfully;

    public TopicImage Current
    {
        get
        {
            if (!options.Enabled)
            {
                return topics.Current;
            }
            AclSet acls = store.Value.Current.Acls;
            Permissions? known = _permissions;
            if (known is null || !ReferenceEquals(known.Acls, acls))
            {
                _permissions = known = new Permissions(acls, options);
            }
            return topics.Current.Under(known);
        }
    }

    /// <summary>A group resolves a pattern once for each client. Unless an ACL names a host, one user's members count as one.</summary>
    public Subscriber? Generalize(Subscriber? client) =>
        client is null || !options.Enabled || store.Value.Current.Acls.NamesHosts ? client : client with { Host = AclRule.AnyHost };

    private sealed class Permissions(AclSet acls, AuthorizationOptions options) : ITopicPermissions
    {
        public AclSet Acls => acls;

        public bool MayDescribe(Subscriber client, string topic)
        {
            IReadOnlySet<string>? claimed = client.ClaimedRoles is [] ? null : client.ClaimedRoles.ToHashSet();
            Requester requester = acls.RequesterOf(client.Principal, client.Host, claimed);
            return Authorizer.Admits(acls, options, requester, AclOperation.Describe, AclResourceType.Topic, topic, isAsked: false);
        }
    }
}
