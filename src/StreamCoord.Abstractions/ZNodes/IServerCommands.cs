namespace StreamCoord.ZNodes;

/// <summary>The ZooKeeper AdminServer commands, which monitoring tools call over HTTP. One per silo; thread-safe.</summary>
internal interface IServerCommands
{
    /// <summary>The long names of the supported commands, in alphabetical order.</summary>
    IReadOnlyList<string> Names { get; }

    /// <summary>All names of the commands that are not read-only.</summary>
    IReadOnlyList<string> ChangingNames { get; }

    /// <summary>Runs a command.</summary>
    /// <param name="name">The command's long name or an alias.</param>
    Task<ServerCommandReply> RunAsync(string name);
}
