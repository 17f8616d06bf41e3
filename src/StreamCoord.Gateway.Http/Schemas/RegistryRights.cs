using StreamCoord.Schemas.Registry;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>Checks ACLs on subjects. The settings of a whole context belong to the subject <c>__GLOBAL</c>.</summary>
internal static class RegistryRights
{
    public static bool MayRead(this HttpContext context, string subject) => context.AllowsSubject(AclOperation.Read, subject);

    public static bool AllowsSubject(this HttpContext context, AclOperation operation, string subject) =>
        context.Features.Get<HttpCaller>()?.Allows(operation, AclResourceType.Subject, NameOf(subject)) ?? true;

    /// <summary>Whether the caller has GLOBAL_READ. A wildcard ACL or the absence of ACLs does not reveal protected names.</summary>
    public static bool MayListAll(this HttpContext context) =>
        context.Features.Get<HttpCaller>() is { } caller
        && context.MayRead(SubjectNames.DefaultScope)
        && caller
            .Store.Current.Acls.OfType(AclResourceType.Subject)
            .Where(acl => acl.Key.Name == AclPattern.GlobalSubject)
            .SelectMany(acl => acl.Value)
            .Any(rule => rule.Covers(caller.Requester, AclOperation.Read));

    /// <summary>Returns the subject, or refuses the request.</summary>
    public static string RequireSubject(this HttpContext context, AclOperation operation, string subject, string? shownAs = null)
    {
        context.Require(
            operation,
            AclResourceType.Subject,
            NameOf(subject),
            ErrorCode.ClusterAuthorizationFailed,
            shownAs ?? $"subject '{NameOf(subject)}'"
        );
        return subject;
    }

    /// <summary>A resolved schema reveals those that it refers to.</summary>
    public static void RequireReferences(this HttpContext context, string subject, SchemaRequest request)
    {
        foreach (string referenced in (request.References ?? []).Select(reference => reference?.Subject).OfType<string>())
        {
            context.RequireSubject(AclOperation.Read, SubjectNames.Qualify(referenced, SubjectNames.ContextOf(subject)));
        }
    }

    private static string NameOf(string subject) => SubjectNames.IsScope(subject) ? AclPattern.GlobalSubject : subject;
}
