using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-configs for users and passwords.</summary>
internal static class UserCommands
{
    private static readonly Argument<string[]> Names = EachName.Argument("users");
    private static readonly Argument<string> User = new("user") { Description = "The user's name." };

    public static CommandGroup All() =>
        new(
            "users",
            "Users who log in with a password (SCRAM, PLAIN, and Basic over HTTP).",
            [
                (new Command("list", "List the users who are stored in the cluster."), ListAsync),
                (new Command("set", "Create a user or change a password, which is read as a line from standard input.") { User }, SetAsync),
                (new Command("delete", "Delete users.") { Names }, EachName.Run(Names, DeleteAsync)),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        IReadOnlyList<StoredUser> users = (await call.SendAsync(AccessApi.Users())).Users;
        call.Print(users, () =>
        {
            var columns = new Columns("USER", "MECHANISMS");
            foreach (StoredUser user in users)
            {
                columns.Add(user.Name, string.Join(',', user.Mechanisms));
            }
            columns.WriteTo(call.Out);
        });
        return ExitCodes.Done;
    }

    private static async Task<int> SetAsync(Invocation call)
    {
        string password = await call.Terminal.ReadPasswordAsync(call.Stop)
            ?? throw CliException.Usage("There is no password on standard input.");
        await call.SendAsync(AccessApi.SetUser(call.Value(User)), ApiClient.Json(new PasswordBody(password)));
        bool isHidden = (await call.SendAsync(AccessApi.Users())).Users.Any(each => each.Name == call.Value(User) && each.IsHidden);
        call.Print(
            new JsonObject { ["user"] = call.Value(User) },
            isHidden ? $"User {call.Value(User)} is stored." : $"User {call.Value(User)} can log in."
        );
        if (isHidden)
        {
            await call.Terminal.Error.WriteLineAsync(
                "The OLD password still applies, because the silo's options define this user. "
                    + "Change it in the file admin.password or in Kafka:SaslUsers, and restart the silos."
            );
        }
        return ExitCodes.Done;
    }

    private static async Task DeleteAsync(Invocation call, string name)
    {
        await call.SendAsync(AccessApi.RemoveUser(name));
        call.Print(new JsonObject { ["deleted"] = name }, $"Deleted user {name}.");
    }
}
