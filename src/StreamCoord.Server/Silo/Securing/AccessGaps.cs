using System.Net;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Securing;

/// <summary>Reports the options and ACLs that restrict less than they seem to. Thread-safe.</summary>
internal sealed class AccessGaps(SiloOptionsSet options, SiloSetup setup, ISecurityStore store) : IProblemSource
{
    private static readonly ProblemKind TreeExposed = Kind("znodes-exposed", "Clients can read all znodes, password hashes and tokens.");
    private static readonly ProblemKind RoleEmpty = Kind("role-without-users", "The ACLs that deny it access stop nobody.");
    private static readonly ProblemKind KeyIgnored = Kind("security-option-ignored", "Every client has full access.");
    private static readonly ProblemKind QuorumOpen = Kind("quorum-port-open", "Whoever reaches it can join the quorum, and forge logins.");

    public IEnumerable<ClusterProblem> Problems =>
        !store.Loaded.IsCompletedSuccessfully
            ? []
            :
            [
                .. TreeExposed.OfEach("", [FindTreeExposure()]),
                .. RoleEmpty.OfEach("", FindEmptyRoles(), "roles list"),
                .. KeyIgnored.OfEach(
                    "",
                    [setup.App is { } app ? AppKeys.FindIgnored(app.GetRequiredService<IConfiguration>(), options) : null]
                ),
                .. QuorumOpen.OfEach("", [FindOpenQuorum()], "security check"),
            ];

    private AuthorizationOptions Authorization => options.Authorization;

    private bool IsEnforced => Authorization is { Enabled: true, Trial: null };

    // These tell where to get in, so not everyone may read them.
    private static ProblemKind Kind(string name, string effect) => new(name, SubjectKinds.Cluster, effect) { HasNames = true };

    private string? FindTreeExposure()
    {
        const string Tree = IZNodeTreeGrain.TreeName;
        if (!options.ZNodes.TopicReadable)
        {
            return null;
        }
        if (!IsEnforced)
        {
            return options.Listeners.Kafka.Select(each => each.Endpoint).Append(options.Listeners.Http).All(IsLocal)
                ? null
                : $"ZNodes:TopicReadable is on, and no ACL applies to {Tree}. Turn it off, or enforce authorization.";
        }
        string everybody = $"{Principal.Everybody}";
        return Authorizer.Allows(
            store.Current.Acls,
            Authorization,
            everybody,
            AclRule.AnyHost,
            AclOperation.Read,
            AclResourceType.Topic,
            Tree
        )
            ? $"ZNodes:TopicReadable is on, and every user may read {Tree}. Allow Read on it only to the mirror's user."
            : null;
    }

    // A token can claim a role that nobody is assigned.
    private IEnumerable<string> FindEmptyRoles() =>
        !Authorization.Enabled || options.OAuth.RolesClaim is not null
            ? []
            : store
                .Current.Acls.All.Select(acl => acl.Rule)
                .Where(rule => rule.Permission == AclEffect.Deny && rule.Principal.StartsWith(Role.Prefix, StringComparison.Ordinal))
                .Select(rule => rule.Principal)
                .Except(store.Current.Acls.Roles.Values.SelectMany(roles => roles))
                .Order(StringComparer.Ordinal)
                .Take(5)
                .Select(role =>
                    $"ACLs deny access to the role '{role[Role.Prefix.Length..]}', but no user has it. A mirror copies such ACLs, "
                    + "but not who has the role. Assign it, or remove them."
                );

    private string? FindOpenQuorum() =>
        setup.App is not null
        && Authorization.Enabled
        && options.Cluster is { UsesQuorum: true, Endpoint: { } endpoint }
        && !IsLocal(endpoint)
        && options.Orleans.OfQuorum.TakesPlaintext
            ? "Authorization is on, but the quorum's port accepts connections without TLS. Set StreamCoord:Cluster:Security=Ssl."
            : null;

    private static bool IsLocal(IPEndPoint endpoint) => IPAddress.IsLoopback(endpoint.Address);
}
