using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Explains whether a user may perform an operation.</summary>
internal sealed class AccessExplanationResource(
    ISecurityStore store,
    AuthorizationOptions options,
    ZNodeOptions znodes,
    EventResource events
)
{
    private const int AclsMax = 20;
    private const string UserPrefix = Principal.UserType + ":";

    public async Task<Explanation> GetAsync(HttpContext context)
    {
        AclResourceType type = Word(context, "resource_type", AclResourceType.Topic);
        var request = new AccessRequest(
            UserOf(Required(context, "user")),
            HostOf(RequestParameters.Query(context, "host") ?? AclRule.AnyHost),
            Word(context, "operation", AclOperation.Read),
            type,
            type switch
            {
                AclResourceType.Cluster => AclPattern.ClusterName,
                AclResourceType.User => $"{UserOf(Required(context, "resource_name"))}",
                _ => Required(context, "resource_name"),
            }
        )
        {
            ClaimedRoles = RequestParameters.Query(context, "roles")?.Split(',').Select(name => Role.Prefix + name).ToHashSet(),
        };
        AclSet acls = store.Current.Acls;
        Requester requester = acls.RequesterOf($"{request.Principal}", request.Host, request.ClaimedRoles);
        AclBinding[] own = [.. request.FindAcls(acls).Where(acl => acl.Rule.IsAbout(requester with { Host = acl.Rule.Host }))];
        List<string> evidence =
        [
            .. own.Take(AclsMax).Select(acl => $"{(acls.FindTeam(acl) is null ? "ACL" : "From a team")}: {AccessRequest.Describe(acl)}."),
        ];
        if (requester.Roles.Any())
        {
            evidence.Add($"Roles: {string.Join(", ", requester.Roles.Select(role => role[Role.Prefix.Length..]))}.");
        }
        if (request.Host == AclRule.AnyHost && own.Any(acl => acl.Rule.Host != AclRule.AnyHost))
        {
            evidence.Add("Some ACLs apply to certain addresses only. Specify the client's address to include them.");
        }

        var explanation = new Explanation(ExplainInternal(request) ?? request.Explain(acls, options), evidence, []);
        return context.AllowsCluster(AclOperation.Alter)
            ? await events.CompleteAsync(explanation, SubjectKinds.User, request.Principal.Name)
            : explanation;
    }

    private static string HostOf(string host) =>
        host is AclRule.AnyHost or ""
            ? AclRule.AnyHost
            : AddressRange.TryParse(host)?.Address
                ?? throw new RequestException(
                    GatewayErrors.InvalidRequest($"'{host}' is not a valid host. Specify the client's IP address.")
                );

    private static Principal UserOf(string name) =>
        Principal.User(name.StartsWith(UserPrefix, StringComparison.Ordinal) ? name[UserPrefix.Length..] : name);

    // These are refused whatever the ACLs say.
    private string? ExplainInternal(AccessRequest request)
    {
        string? reason = request switch
        {
            _ when request.Type != AclResourceType.Topic || !TopicName.IsInternal(request.Name) => null,
            { Operation: AclOperation.Write or AclOperation.Create or AclOperation.Delete } => "no client may change an internal topic",
            { Operation: not AclOperation.Read } => null,
            { Name: IZNodeTreeGrain.TreeName } when !znodes.TopicReadable => $"ZNodes:{nameof(znodes.TopicReadable)} is off",
            _ => JournalTopics.Contains(request.Name) ? "only the silos read this topic" : null,
        };
        return reason is null ? null : $"{request.Principal} may not {request.Operation} Topic {request.Name}, because {reason}.";
    }

    private static string Required(HttpContext context, string name) =>
        RequestParameters.Query(context, name) is { Length: > 0 } value
            ? value
            : throw new RequestException(GatewayErrors.InvalidRequest($"Specify the parameter '{name}'."));

    private static T Word<T>(HttpContext context, string name, T @default)
        where T : struct, Enum =>
        RequestParameters.Query(context, name) is not { } word ? @default
        : AclWords.TryRead<T>(word) is { } value && AclWords.Write(value) is not ("ANY" or "UNKNOWN") ? value
        : throw new RequestException(GatewayErrors.InvalidRequest($"'{word}' is not a valid {name}. Example: {AclWords.Write(@default)}."));
}
