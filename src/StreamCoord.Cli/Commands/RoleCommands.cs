using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that list and assign roles.</summary>
internal static class RoleCommands
{
    private static readonly Argument<string> Role = new("role") { Description = "reader, writer, operator, or a name of your own." };
    private static readonly Argument<string> User = new("user") { Description = "The user's name, however it logs in." };

    public static CommandGroup All() =>
        new(
            "roles",
            "Sets of permissions. An ACL names one as Role:NAME.",
            [
                (new Command("list", "List the roles, and the users who are assigned them."), ListAsync),
                (new Command("assign", "Give a user a role.") { Role, User }, call => AlterAsync(call, isAssigned: true, "has")),
                (new Command("revoke", "Take a role from a user.") { Role, User }, call =>
                    AlterAsync(call, isAssigned: false, "is no longer assigned")
                ),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        IReadOnlyList<RoleSummary> roles = (await call.SendAsync(AccessApi.Roles())).Items;
        call.Print(roles, () =>
        {
            var columns = new Columns("ROLE", "ACLS", "USERS", "ALLOWS");
            foreach (RoleSummary role in roles)
            {
                columns.Add(role.Name, role.Acls, string.Join(',', role.Users.DefaultIfEmpty("-")), role.Allows ?? "-");
            }
            columns.WriteTo(call.Out);
        });
        return ExitCodes.Done;
    }

    private static async Task<int> AlterAsync(Invocation call, bool isAssigned, string result)
    {
        (string role, string user) = (Without("Role:", call.Value(Role)), Without("User:", call.Value(User)));
        await call.SendAsync(isAssigned ? AccessApi.AssignRole(role, user) : AccessApi.RevokeRole(role, user));
        call.Print(
            new JsonObject
            {
                ["role"] = role,
                ["user"] = user,
                ["assigned"] = isAssigned,
            },
            $"User {user} {result} the role {role}."
        );
        if (
            isAssigned
            && (await call.SendAsync(AccessApi.Roles())).Items.Where(each => each is not { Acls: 0, Allows: null }).ToArray() is var useful
            && !useful.Any(each => each.Name == role)
        )
        {
            string names = ForeignText.OneLine(string.Join(", ", useful.Select(each => each.Name)));
            call.Terminal.Note($"No ACL names Role:{role}, so it allows nothing yet. The roles in use are {names}.");
        }
        return ExitCodes.Done;

        static string Without(string prefix, string name) =>
            name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
    }
}
