using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Explains whether a user may perform an operation.</summary>
internal sealed class AccessExplanationResource(ISecurityStore store, AuthorizationOptions options, EventResource events)
{
    private const int AclsMax = 20;
    private const string UserPrefix = Principal.UserType + ":";

    public async Task<Explanation> GetAsync(HttpContext context)
    {
        string user = Required(context, "user");
        AclResourceType type = Word(context, "resource_type", AclResourceType.Topic);
        var request = new AccessRequest(
            Principal.User(user.StartsWith(UserPrefix, StringComparison.Ordinal) ? user[UserPrefix.Length..] : user),
            RequestParameters.Query(context, "host") ?? AclRule.AnyHost,
            Word(context, "operation", AclOperation.Read),
            type,
            type == AclResourceType.Cluster ? AclPattern.ClusterName : Required(context, "resource_name")
        )
        {
            ClaimedRoles = RequestParameters.Query(context, "roles")?.Split(',').Select(name => Role.Prefix + name).ToHashSet(),
        };
        AclSet acls = store.Current.Acls;
        Requester requester = acls.RequesterOf($"{request.Principal}", request.Host, request.ClaimedRoles);
        AclBinding[] own = [.. request.FindAcls(acls).Where(acl => acl.Rule.IsAbout(requester with { Host = acl.Rule.Host }))];
        List<string> evidence = [.. own.Take(AclsMax).Select(acl => $"ACL: {AccessRequest.Describe(acl)}.")];
        if (requester.Roles.Any())
        {
            evidence.Add($"Roles: {string.Join(", ", requester.Roles.Select(role => role[Role.Prefix.Length..]))}.");
        }
        if (request.Host == AclRule.AnyHost && own.Any(acl => acl.Rule.Host != AclRule.AnyHost))
        {
            evidence.Add("Some ACLs apply to one address only. Specify the client's address to include them.");
        }

        var explanation = new Explanation(request.Explain(acls, options), evidence, []);
        return context.AllowsCluster(AclOperation.Alter)
            ? await events.CompleteAsync(explanation, SubjectKinds.User, request.Principal.Name)
            : explanation;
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
