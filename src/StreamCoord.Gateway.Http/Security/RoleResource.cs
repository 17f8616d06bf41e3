using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/roles</c>. A role exists while it is ready, a team, assigned or named by an ACL. Thread-safe.</summary>
internal sealed class RoleResource(ISecurityStore store)
{
    /// <summary>Returns the names of the assigned users, by the role's principal.</summary>
    public static ILookup<string, string> UsersByRole(AclSet acls) =>
        acls
            .Roles.SelectMany(user => user.Value, (user, role) => (Role: role, User: Principal.TryParse(user.Key)!.Name))
            .ToLookup(each => each.Role, each => each.User);

    public Task<Page<RoleSummary>> ListAsync()
    {
        AclSet acls = store.Current.Acls;
        ILookup<string, string> users = UsersByRole(acls);
        Dictionary<string, string> allowed = new([
            .. Role.Ready,
            .. acls.Teams.All.Select(team =>
                KeyValuePair.Create(team.Principal, $"Manages the team's names, which begin with '{team.Prefix}'.")
            ),
        ]);
        ILookup<string, AclBinding> rules = acls
            .All.Where(acl => acl.Rule.Principal.StartsWith(Role.Prefix, StringComparison.Ordinal))
            .ToLookup(acl => acl.Rule.Principal);
        RoleSummary[] all =
        [
            .. allowed
                .Keys.Union(users.Select(role => role.Key))
                .Union(rules.Select(role => role.Key))
                .Order(StringComparer.Ordinal)
                .Select(role => new RoleSummary(
                    role[Role.Prefix.Length..],
                    [.. users[role].Order(StringComparer.Ordinal)],
                    rules[role].Count(),
                    allowed.GetValueOrDefault(role)
                )),
        ];
        return Task.FromResult(new Page<RoleSummary>(all, all.Length));
    }

    public async Task AlterAsync(HttpContext context, bool isAssigned)
    {
        StoreOutcome outcome = await store.AlterRoleAsync(
            Without($"{Principal.UserType}:", RequestParameters.Route(context, "user")),
            Without(Role.Prefix, RequestParameters.Route(context, "role")),
            isAssigned
        );
        if (outcome.Error == ErrorCode.ResourceNotFound)
        {
            throw new RequestException(GatewayErrors.NotFound(outcome.Message!));
        }
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static string Without(string prefix, string name) =>
        name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
}
