using System.Net;

namespace StreamCoord.Cli;

/// <summary>Ends a command with a one-line message and an exit code.</summary>
internal sealed class CliException(int exitCode, string message) : Exception(message)
{
    /// <summary>The status of the response that refused the command, or null.</summary>
    public HttpStatusCode? Status { get; init; }

    /// <summary>One of <see cref="ExitCodes"/>.</summary>
    public int ExitCode => exitCode;

    /// <summary>The zero-based index of the failed operation of a multi; otherwise null.</summary>
    public int? FailedOperation { get; init; }

    /// <summary>The number of records that a failed import stored; null for other errors.</summary>
    public long? Imported { get; init; }

    /// <summary>The position from which a failed import can resume; null if it stored nothing, and for other errors.</summary>
    public string? Resume { get; init; }

    /// <summary>The root cause of a failure, with the period that the operating system's messages lack.</summary>
    public static string SentenceOf(Exception failure) => $"{failure.GetBaseException().Message.TrimEnd('.')}.";

    /// <summary>Creates the exception that ends a command after it has printed a result with unknown parts.</summary>
    public static CliException Partial(string parts) =>
        new(ExitCodes.Refused, $"Some {parts} could not be read. Run 'streamcoord problems', or try again.");

    /// <summary>Creates the exception for an invalid command line.</summary>
    public static CliException Usage(string message) => new(ExitCodes.Usage, message);
}
