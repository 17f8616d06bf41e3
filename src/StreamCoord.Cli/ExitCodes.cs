namespace StreamCoord.Cli;

/// <summary>The tool's exit codes, documented in docs/tool.md.</summary>
internal static class ExitCodes
{
    /// <summary>The command succeeded.</summary>
    public const int Done = 0;

    /// <summary>The cluster rejected the request, or the resource does not exist.</summary>
    public const int Refused = 1;

    /// <summary>The command line is wrong; nothing was sent.</summary>
    public const int Usage = 2;

    /// <summary>The server is unreachable.</summary>
    public const int Unreachable = 3;

    /// <summary>A verification found damage.</summary>
    public const int Damaged = 4;

    /// <summary>A dry run found that the cluster differs from its files.</summary>
    public const int Drift = 5;

    /// <summary>The command was interrupted by Ctrl-C.</summary>
    public const int Interrupted = 130;

    /// <summary>The reader of the standard output has exited. A shell reports the same code for a program that SIGPIPE ends.</summary>
    public const int OutputClosed = 141;
}
