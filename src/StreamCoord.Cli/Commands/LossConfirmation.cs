using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Says what a change would delete, and asks before it is made.</summary>
internal static class LossConfirmation
{
    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask before a change that deletes records." };

    /// <summary>Returns one entry of a list of changes. A null value restores the default.</summary>
    public static JsonObject Change(string name, string? value) =>
        value is null ? new() { ["name"] = name, ["operation"] = "DELETE" } : new() { ["name"] = name, ["value"] = value };

    /// <summary>Without a terminal, it only prints the warning, so that scripts keep working.</summary>
    /// <exception cref="CliException">The user has declined.</exception>
    public static async Task RequireAsync(Invocation call, ApiRoute<RecordLoss> preview, JsonObject changes)
    {
        RecordLoss loss;
        try
        {
            loss = await call.SendAsync(preview, ApiClient.Json(changes));
        }
        catch (CliException refusal) when (refusal.Status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError)
        {
            // The silo has an older version, or will refuse the change itself.
            return;
        }
        await (loss.Warning is { } warning ? RequireAsync(call, warning) : Task.CompletedTask);
    }

    /// <inheritdoc cref="RequireAsync(Invocation, ApiRoute{RecordLoss}, JsonObject)"/>
    public static async Task RequireAsync(Invocation call, string warning, Option<bool>? yes = null)
    {
        if (
            !await (call.Terminal with { ReadKey = call.Value(yes ?? Yes) ? null : call.Terminal.ReadKey }).ConfirmAsync(warning, call.Stop)
        )
        {
            throw new CliException(ExitCodes.Refused, "Nothing was changed.");
        }
    }
}
