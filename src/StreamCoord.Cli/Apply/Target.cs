using System.Net;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Apply;

/// <summary>The cluster that a command applies files to, or exports. Thread-safe after <see cref="IdentifyAsync"/>.</summary>
internal sealed class Target(Invocation call)
{
    private const int RequestsMax = 32;

    private Identity? _caller;

    public Invocation Call => call;

    public ZNodeWriter ZNodes { get; } = new(call);

    public bool IsAuthorizationEnabled => _caller!.IsAuthorizationEnabled;

    /// <summary>Creates the exception that makes a step an obstacle of its plan.</summary>
    public static CliException Obstacle(string reason) => new(ExitCodes.Refused, reason) { Status = HttpStatusCode.Conflict };

    public async Task<Identity> IdentifyAsync()
    {
        await call.FindClusterAsync();
        return _caller = await call.SendAsync(AccessApi.Me());
    }

    /// <summary>Finds a missing permission before anything is changed. Without a resource, it is one on the cluster.</summary>
    /// <param name="operation">The operation as in an ACL, such as ALTER_CONFIGS.</param>
    /// <param name="topic">A topic.</param>
    /// <param name="group">A group.</param>
    /// <param name="schema">A subject.</param>
    public async Task RequireAsync(string operation, string? topic = null, string? group = null, string? schema = null)
    {
        string? name = topic ?? group ?? schema;
        if (
            _caller!.IsAuthorizationEnabled
            && !(name is null ? _caller : await call.SendAsync(AccessApi.Me(topic, group, schema))).Operations.Contains(operation)
        )
        {
            throw Obstacle($"User {_caller.User} needs the permission {operation} on {(name is null ? "the cluster" : $"'{name}'")}.");
        }
    }

    /// <summary>Makes several calls at a time, and returns their results in the order of the items.</summary>
    public async Task<TResult[]> SelectAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> select)
    {
        var results = new TResult[items.Count];
        await Parallel.ForAsync(
            0,
            items.Count,
            new ParallelOptions { MaxDegreeOfParallelism = RequestsMax, CancellationToken = call.Stop },
            async (index, _) => results[index] = await select(items[index])
        );
        return results;
    }

    /// <summary>Looks up each name, and returns those that exist.</summary>
    public async Task<Dictionary<string, T>> FindEachAsync<T>(IReadOnlyList<string> names, Func<string, Task<T?>> find)
        where T : class =>
        names
            .Zip(await SelectAsync(names, find))
            .Where(each => each.Second is not null)
            .ToDictionary(each => each.First, each => each.Second!);
}
