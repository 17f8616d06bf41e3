using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Cli.Apply;

/// <summary>A user's membership in a role.</summary>
internal sealed record Membership(string Role, string User)
{
    /// <summary>Unique, because a role's name has no comma.</summary>
    public string Name => $"{Role}, user {User}";
}

/// <summary>Roles. Each membership is an object of its own, so several files can add users to one role.</summary>
internal sealed class RoleSection(Target target) : Section<Membership, Membership>(target, "roles", "role")
{
    public override void Read(YamlValue content)
    {
        foreach (YamlValue role in content.Entries())
        {
            Assign(role, role.Fields("users").Required("users"));
        }
    }

    /// <summary>Adds a list of users to the role that has the entry's name.</summary>
    public void Assign(YamlValue role, YamlValue users)
    {
        string name = Trim(Role.Prefix, role.Key);
        role.Require(Role.Check(name));
        foreach (YamlValue user in users.Items())
        {
            var membership = new Membership(name, Trim("User:", user.Text()));
            user.Require(membership.User is "" or "*" ? "A role is assigned to single users. For all users, write ACLs for User:*." : null);
            Add(membership.Name, membership, user);
        }
    }

    public override async Task<JsonNode> ExportAsync()
    {
        JsonObject roles = [];
        foreach (RoleSummary role in (await Call.SendAsync(AccessApi.Roles())).Items.Where(role => role.Users.Count > 0))
        {
            roles[role.Name] = new JsonObject { ["users"] = new JsonArray([.. role.Users]) };
        }
        return roles;
    }

    protected override async Task<IReadOnlyDictionary<string, Membership>> FindAsync(IReadOnlyList<string> names) =>
        (await Call.SendAsync(AccessApi.Roles()))
            .Items.SelectMany(role => role.Users, (role, user) => new Membership(role.Name, user))
            .ToDictionary(membership => membership.Name);

    protected override Task<Step> CreateAsync(string name, Membership wanted) =>
        PlanAsync(StepKind.Create, wanted, AccessApi.AssignRole(wanted.Role, wanted.User));

    protected override Task<Step> DeleteAsync(string name, Membership present) =>
        PlanAsync(StepKind.Delete, present, AccessApi.RevokeRole(present.Role, present.User));

    private static string Trim(string prefix, string name) =>
        name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;

    private async Task<Step> PlanAsync(StepKind kind, Membership membership, ApiRoute route)
    {
        await Target.RequireAsync("ALTER");
        return new Step(kind, [], () => Call.SendAsync(route)) { Lane = membership.User };
    }
}
