using System.Data.Common;

namespace StreamCoord.Grains.Storage;

/// <summary>Command helpers for SQLite and PostgreSQL.</summary>
internal static class Commands
{
    /// <summary>Creates a command with parameters.</summary>
    public static DbCommand CreateCommand(
        this DbConnection connection,
        string statement,
        IReadOnlyList<(string Name, object Value)> parameters
    )
    {
        DbCommand command = connection.CreateCommand();
        command.CommandText = statement;
        Add(command.Parameters, command.CreateParameter, parameters);
        return command;
    }

    /// <summary>Executes a statement and returns the number of affected rows.</summary>
    public static async Task<int> ExecuteAsync(
        this DbConnection connection,
        string statement,
        params (string Name, object Value)[] parameters
    )
    {
        await using DbCommand command = connection.CreateCommand(statement, parameters);
        return await command.ExecuteNonQueryAsync();
    }

    /// <summary>Executes a query and converts each row.</summary>
    public static async Task<IReadOnlyList<T>> QueryAsync<T>(this DbConnection connection, string query, Func<DbDataReader, T> convert)
    {
        await using DbCommand command = connection.CreateCommand(query, []);
        await using DbDataReader reader = await command.ExecuteReaderAsync();
        List<T> rows = [];
        while (await reader.ReadAsync())
        {
            rows.Add(convert(reader));
        }
        return rows;
    }

    /// <summary>Executes a statement once per parameter set, in order. On PostgreSQL, this is one round trip.</summary>
    public static async Task ExecuteAllAsync(
        this DbConnection connection,
        string statement,
        IEnumerable<IReadOnlyList<(string Name, object Value)>> parameterSets
    )
    {
        if (!connection.CanCreateBatch)
        {
            // One command, so that the statement is compiled once.
            await using DbCommand one = connection.CreateCommand(statement, []);
            foreach (IReadOnlyList<(string, object)> parameters in parameterSets)
            {
                one.Parameters.Clear();
                Add(one.Parameters, one.CreateParameter, parameters);
                await one.ExecuteNonQueryAsync();
            }
            return;
        }
        await using DbBatch batch = connection.CreateBatch();
        foreach (IReadOnlyList<(string, object)> parameters in parameterSets)
        {
            DbBatchCommand command = batch.CreateBatchCommand();
            command.CommandText = statement;
            Add(command.Parameters, command.CreateParameter, parameters);
            batch.BatchCommands.Add(command);
        }
        await batch.ExecuteNonQueryAsync();
    }

    private static void Add(
        DbParameterCollection collection,
        Func<DbParameter> create,
        IReadOnlyList<(string Name, object Value)> parameters
    )
    {
        foreach ((string name, object value) in parameters)
        {
            DbParameter parameter = create();
            (parameter.ParameterName, parameter.Value) = (name, value);
            collection.Add(parameter);
        }
    }
}
