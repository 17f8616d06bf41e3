using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands for znode sessions.</summary>
internal static class SessionCommands
{
    private static readonly Argument<string> Id = new("id") { Description = "The session id, such as 0x100a3f." };

    public static CommandGroup All() =>
        new(
            "sessions",
            "Sessions of the znode tree.",
            [
                (new Command("list", "List the sessions and their ephemeral znodes."), ListAsync),
                (new Command("expire", "End a session and delete its ephemeral znodes.") { Id, LossConfirmation.Yes }, ExpireAsync),
            ]
        );

    private static async Task<int> ExpireAsync(Invocation call)
    {
        string id = call.Value(Id);
        await LossConfirmation.RequireAsync(
            call,
            $"This ends session {id}. Its client loses its ephemeral znodes, and with them its locks."
        );
        await call.SendAsync(SessionApi.Expire(id));
        call.Print(new JsonObject { ["expired"] = id }, $"Expired session {id}.");
        return ExitCodes.Done;
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        JsonNode dump = await call.SendAsync(ZNodeApi.Command("dump"));
        JsonNode sessions = dump["session_id_to_ephemeral_paths"]!;
        call.Print(sessions.DeepClone(), () =>
        {
            foreach ((string id, JsonNode? paths) in sessions.AsObject())
            {
                call.Out.WriteLine(long.TryParse(id, CultureInfo.InvariantCulture, out long number) ? $"0x{number:x}" : id);
                paths!.AsArray().ToList().ForEach(path => call.Out.WriteLine($"  {path}"));
            }
        });
        return ExitCodes.Done;
    }
}
