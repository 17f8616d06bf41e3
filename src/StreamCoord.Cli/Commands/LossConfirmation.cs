using System.CommandLine;
using System.Net;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Says what a change would do, and asks before it is made. What cannot be undone needs a terminal or the flag.</summary>
internal static class LossConfirmation
{
    public static readonly Option<bool> Yes = new("--yes", "-y")
    {
        Description = "Do not ask. A script needs it for what cannot be undone.",
    };

    /// <summary>Returns one entry of a list of changes. A null value restores the default.</summary>
    public static ConfigOperationBody Change(string name, string? value) => new(name, value, value is null ? "DELETE" : "SET");

    /// <summary>Requires consent to a change of configs, if the silo warns of it.</summary>
    /// <exception cref="CliException">The user has declined, or a script lacks the flag.</exception>
    public static async Task RequireAsync(Invocation call, ApiRoute<RecordLoss> preview, AlterConfigsBody changes)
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

    /// <summary>Requires consent to what cannot be undone.</summary>
    /// <exception cref="CliException">The user has declined, or a script lacks the flag.</exception>
    public static Task RequireAsync(Invocation call, string warning) =>
        call.Value(Yes) || WouldAsk(call)
            ? AskAsync(call, warning)
            : throw new CliException(
                ExitCodes.Refused,
                $"{warning.ReplaceLineEndings("\n")}\nNothing was changed. "
                    + $"This cannot be undone, so run it in a terminal, or add {Yes.Name}."
            );

    /// <summary>Asks a person about what can be undone. A script only gets the warning.</summary>
    /// <exception cref="CliException">The user has declined.</exception>
    public static async Task AskAsync(Invocation call, string warning)
    {
        if (!await (WouldAsk(call) ? call.Terminal : call.Terminal with { ReadKey = null }).ConfirmAsync(warning, call.Stop))
        {
            throw new CliException(ExitCodes.Refused, "Nothing was changed.");
        }
    }

    /// <summary>Whether a person is there, and has not waived the question.</summary>
    public static bool WouldAsk(Invocation call) => !call.Value(Yes) && call.Terminal.ReadKey is not null;
}
