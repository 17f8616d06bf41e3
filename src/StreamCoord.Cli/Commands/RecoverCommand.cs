using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Npgsql;
using StreamCoord.Silo;
using StreamCoord.Silo.Data;

namespace StreamCoord.Cli.Commands;

/// <summary>
/// Asks the silos of a cluster whose quorum or database was lost to rebuild the leadership table from their data directories. No silo
/// serves then, so this command writes to a data directory or the database.
/// </summary>
internal static class RecoverCommand
{
    private const string DatabaseVariable = "STREAMCOORD_DATABASE";

    private const string Request = """
        INSERT INTO recovery (id, without) VALUES (1, @without)
        ON CONFLICT (id) DO UPDATE SET requested_at = now(), without = excluded.without, progress = '', outcome = NULL, identity = NULL
        """;

    private const string Warning =
        "A recovery replaces the leadership table, and gives up the records that only lost nodes or another history have.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly Option<string?> Database = new("--database")
    {
        Description =
            $"The value of StreamCoord:Cluster:ConnectionString. Default: {DatabaseVariable}, which keeps it out of process lists.",
    };

    private static readonly Option<int[]> Without = new("--without")
    {
        Description = "Nodes whose data directories are permanently lost. Records acknowledged only by these nodes are lost.",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<string?> Data = new("--data")
    {
        Description =
            "For a cluster without a database: the data directory of one surviving silo. Start that silo first. "
            + "If the silos have two histories, its history is kept.",
    };

    public static Command Create() =>
        new(
            "recover",
            "Rebuild the leadership table from the silos' data directories, after a majority of the voters was lost, "
                + "or the database was lost or restored. Stop all silos, run this, and start them."
        )
        {
            Data,
            Database,
            Without,
            LossConfirmation.Yes,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        if (call.Value(Data) is { } directory)
        {
            await (
                call.Value(Database) is null
                    ? LossConfirmation.RequireAsync(call, Warning)
                    : throw CliException.Usage("Use either --data or --database.")
            );
            return RequestIn(directory, call);
        }
        // The variable is not a default value of the option, because --help prints those.
        string connectionString = call.Value(Database)
            ?? Environment.GetEnvironmentVariable(DatabaseVariable)
            ?? throw CliException.Usage(
                $"--database, or {DatabaseVariable}, must name the cluster's PostgreSQL database. Without one, use --data."
            );
        try
        {
            await using NpgsqlDataSource source = NpgsqlDataSource.Create(connectionString);
            await LossConfirmation.RequireAsync(call, Warning);
            await ExecuteAsync(source, Request, call.Stop, ("without", string.Join(',', call.Value(Without) ?? [])));
            string outcome = await AwaitOutcomeAsync(source, call);
            call.Print(new JsonObject { ["outcome"] = outcome }, $"Recovered {outcome}".Split('\n'));
            return ExitCodes.Done;
        }
        catch (ArgumentException failure)
        {
            throw CliException.Usage($"Invalid PostgreSQL connection string: {failure.Message}");
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            throw new CliException(
                ExitCodes.Refused,
                "The database lacks StreamCoord's tables. Apply the scripts in db/postgresql with psql, in the order of their numbers."
            );
        }
        catch (NpgsqlException failure)
        {
            throw new CliException(ExitCodes.Unreachable, $"The PostgreSQL database cannot be used: {failure.Message}");
        }
    }

    private static int RequestIn(string directory, Invocation call)
    {
        try
        {
            RecoveryRequest.Write(Path.GetFullPath(directory), [.. (call.Value(Without) ?? []).Select(node => new NodeId(node))]);
        }
        catch (Exception failure) when (failure is StartRefusedException or IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCodes.Refused, failure.Message);
        }
        call.Print(
            new JsonObject { ["outcome"] = "requested" },
            "Recovery requested. Start this silo, and then the others. Its log shows the result. "
                + "A silo that has records which the recovery gives up saves them in the folder 'discarded' of its data directory."
        );
        return ExitCodes.Done;
    }

    private static async Task<string> AwaitOutcomeAsync(NpgsqlDataSource source, Invocation call)
    {
        string? printed = null;
        try
        {
            while (true)
            {
                (string progress, string? outcome) = await ReadAsync(source, call.Stop);
                if (outcome is not null)
                {
                    return outcome;
                }
                if (progress != printed)
                {
                    printed = progress;
                    await call.Terminal.Error.WriteLineAsync(
                        progress.Length == 0
                            ? "Waiting for the silos: start them now."
                            : string.Create(CultureInfo.InvariantCulture, $"Waiting for {progress}.")
                    );
                }
                await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
            }
        }
        catch (OperationCanceledException)
        {
            // Withdraw the request, so that silos run their normal startup checks.
            await ExecuteAsync(source, "DELETE FROM recovery WHERE outcome IS NULL", CancellationToken.None);
            throw;
        }
    }

    private static async Task<(string Progress, string? Outcome)> ReadAsync(NpgsqlDataSource source, CancellationToken stop)
    {
        await using NpgsqlCommand command = source.CreateCommand("SELECT progress, outcome FROM recovery WHERE id = 1");
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(stop);
        return await reader.ReadAsync(stop)
            ? (reader.GetString(0), await reader.IsDBNullAsync(1, stop) ? null : reader.GetString(1))
            : throw new CliException(ExitCodes.Refused, "The request was withdrawn by another call of this command.");
    }

    private static async Task ExecuteAsync(
        NpgsqlDataSource source,
        string statement,
        CancellationToken stop,
        params (string Name, object Value)[] parameters
    )
    {
        await using NpgsqlCommand command = source.CreateCommand(statement);
        foreach ((string name, object value) in parameters)
        {
            command.Parameters.AddWithValue(name, value);
        }
        await command.ExecuteNonQueryAsync(stop);
    }
}
