using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>Authorizes operations with the rules of Kafka's authorizer. Pure; thread-safe.</summary>
/// <remarks>
/// Deny overrides Allow. Read, Write, Delete and Alter imply Describe; AlterConfigs implies DescribeConfigs. A deny rule implies nothing.
/// </remarks>
public static class Authorizer
{
    /// <summary>Whether a request is served: the ACLs allow it, or <see cref="AuthorizationTrial.Tolerates"/> does.</summary>
    public static bool Admits(
        AclSet acls,
        AuthorizationOptions options,
        in Requester requester,
        AclOperation operation,
        AclResourceType type,
        string name,
        bool isAsked
    ) =>
        Allows(acls, options, requester, operation, type, name)
        || options.Trial?.Tolerates(requester, operation, type, name, isAsked) == true;

    /// <summary>Whether a principal may perform an operation on a resource.</summary>
    /// <param name="acls">The access control lists.</param>
    /// <param name="options">The super users, and the default for resources without ACLs.</param>
    /// <param name="principal">The principal.</param>
    /// <param name="host">The client address.</param>
    /// <param name="operation">A single operation.</param>
    /// <param name="type">The resource type.</param>
    /// <param name="name">The resource name.</param>
    public static bool Allows(
        AclSet acls,
        AuthorizationOptions options,
        string principal,
        string host,
        AclOperation operation,
        AclResourceType type,
        string name
    ) => Allows(acls, options, acls.RequesterOf(principal, host), operation, type, name);

    /// <summary>Whether a user may perform an operation on a resource. A rule that denies it to one of the user's roles wins too.</summary>
    public static bool Allows(
        AclSet acls,
        AuthorizationOptions options,
        in Requester requester,
        AclOperation operation,
        AclResourceType type,
        string name
    )
    {
        if (options.IsSuperUser(requester.Principal))
        {
            return true;
        }
        bool isAny = false;
        bool isAllowed = false;
        foreach (PatternRules rules in acls.Find(type, name))
        {
            if (rules.Denies(requester, operation))
            {
                return false;
            }
            (isAny, isAllowed) = (true, isAllowed || rules.Allows(requester, operation));
        }
        if (NeedsOwnAcl(operation, type, name))
        {
            return acls.FindOwn(type, name)?.Allows(requester, operation) == true;
        }
        isAllowed = isAllowed || Role.FindReady(requester, options, operation, type, name) is not null;
        if (!isAny && type == AclResourceType.Subject)
        {
            // The registry must not open a topic that ACLs protect. Changes also need Read, because their responses contain schemas.
            return AllowsOnSchemaTopic(acls, options, requester, AclOperation.Read, hasReadyRole: isAllowed)
                && (
                    operation is AclOperation.Read or AclOperation.Describe or AclOperation.DescribeConfigs
                    || AllowsOnSchemaTopic(acls, options, requester, AclOperation.Write, hasReadyRole: isAllowed)
                );
        }
        // Creating or seeing a user's delegation token is as good as knowing its password, so it is never allowed by default.
        bool mayBeOpen = type is not (AclResourceType.User or AclResourceType.DelegationToken) && !IsAdministration(operation, type);
        return isAllowed || (!isAny && options.AllowIfNoAcl && mayBeOpen);
    }

    /// <summary>
    /// Whether a principal may perform an operation on at least one resource of a type (KIP-679): some allow rule is not overridden by a
    /// deny rule.
    /// </summary>
    public static bool AllowsSomewhere(
        AclSet acls,
        AuthorizationOptions options,
        string principal,
        string host,
        AclOperation operation,
        AclResourceType type
    ) => AllowsSomewhere(acls, options, acls.RequesterOf(principal, host), operation, type);

    /// <summary>The same for a user whose token may have roles.</summary>
    public static bool AllowsSomewhere(
        AclSet acls,
        AuthorizationOptions options,
        Requester requester,
        AclOperation operation,
        AclResourceType type
    )
    {
        if (options.IsSuperUser(requester.Principal))
        {
            return true;
        }
        List<AclPattern> denied = [.. PatternsThat(AclEffect.Deny)];
        if (denied.Any(IsEverything))
        {
            return false;
        }
        return options.AllowIfNoAcl
            || Role.FindReady(requester, options, operation, type, "") is not null
            || PatternsThat(AclEffect.Allow).Any(allowed => IsEverything(allowed) || !denied.Any(deny => IsVoidedBy(allowed, deny)));

        IEnumerable<AclPattern> PatternsThat(AclEffect permission) =>
            acls.OfType(type)
                .Where(one =>
                    one.Value.Any(rule =>
                        rule.Permission == permission
                        && (permission == AclEffect.Deny ? rule.Covers(requester, operation) : Grants(rule, requester, operation))
                    )
                )
                .Select(one => one.Key);
    }

    /// <summary>The authorized operations on a resource, as a bit field in which bit n is operation n (KIP-430).</summary>
    /// <param name="isAllowed">Authorizes a single operation.</param>
    /// <param name="type">The resource type, which determines the applicable operations.</param>
    public static int Operations(Func<AclOperation, bool> isAllowed, AclResourceType type) =>
        OperationsOf(type).Where(isAllowed).Aggregate(0, (bits, operation) => bits | (1 << (int)operation));

    private static bool AllowsOnSchemaTopic(
        AclSet acls,
        AuthorizationOptions options,
        Requester requester,
        AclOperation operation,
        bool hasReadyRole
    ) =>
        hasReadyRole
            ? !acls.For(AclResourceType.Topic, options.SchemaTopic)
                .SelectMany(rules => rules)
                .Any(rule => rule.Permission == AclEffect.Deny && rule.Covers(requester, operation))
            : Allows(acls, options, requester, operation, AclResourceType.Topic, options.SchemaTopic);

    private static AclOperation[] OperationsOf(AclResourceType type) =>
        type switch
        {
            AclResourceType.Topic =>
            [
                AclOperation.Read,
                AclOperation.Write,
                AclOperation.Create,
                AclOperation.Delete,
                AclOperation.Alter,
                AclOperation.Describe,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
            ],
            AclResourceType.Group =>
            [
                AclOperation.Read,
                AclOperation.Delete,
                AclOperation.Describe,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
            ],
            AclResourceType.Cluster =>
            [
                AclOperation.Create,
                AclOperation.Alter,
                AclOperation.Describe,
                AclOperation.ClusterAction,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
                AclOperation.IdempotentWrite,
            ],
            AclResourceType.TransactionalId => [AclOperation.Write, AclOperation.Describe],
            AclResourceType.User => [AclOperation.CreateTokens, AclOperation.DescribeTokens],
            _ => [AclOperation.Describe],
        };

    // The tree's topic has every secret, so neither a missing ACL nor one for many topics opens it.
    internal static bool NeedsOwnAcl(AclOperation operation, AclResourceType type, string name) =>
        (operation, type, name) is (AclOperation.Read, AclResourceType.Topic, IZNodeTreeGrain.TreeName);

    // It allows backups, which have all data, and changes of ACLs, users and roles, which give every other permission.
    internal static bool IsAdministration(AclOperation operation, AclResourceType type) =>
        (operation, type) is (AclOperation.Alter, AclResourceType.Cluster);

    internal static bool Grants(AclRule rule, in Requester requester, AclOperation operation) =>
        (rule.Operation == operation || rule.Operation == AclOperation.All || Implies(rule.Operation, operation))
        && rule.IsAbout(requester);

    private static bool Implies(AclOperation allowed, AclOperation wanted) =>
        wanted switch
        {
            AclOperation.Describe => allowed is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
            AclOperation.DescribeConfigs => allowed == AclOperation.AlterConfigs,
            _ => false,
        };

    private static bool IsEverything(AclPattern pattern) => pattern is { PatternType: AclPatternType.Literal, Name: AclPattern.Wildcard };

    private static bool IsVoidedBy(AclPattern allowed, AclPattern deny) =>
        deny.PatternType == AclPatternType.Prefixed
            ? allowed.Name.StartsWith(deny.Name, StringComparison.Ordinal)
            : allowed.PatternType == AclPatternType.Literal && deny.Name == allowed.Name;
}
