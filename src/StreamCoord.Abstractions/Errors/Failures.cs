using System.Data.Common;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace StreamCoord;

/// <summary>Tells an outage from a bug. Code that treats every exception as an outage retries a bug forever, and hides it.</summary>
internal static partial class Failures
{
    // Orleans writes a silo as an S, its endpoint and its generation.
    [GeneratedRegex(@"Unable to connect to (endpoint )?S(?<address>\S+:\d+):\d+")]
    private static partial Regex UnreachedSilo { get; }

    /// <summary>
    /// Returns true if another silo, the znode tree, the quorum or the database has refused a call for now, or has not responded. The call
    /// may still take effect, so only an idempotent one may be repeated.
    /// </summary>
    public static bool IsUnavailable(this Exception failure) => failure is OrleansException or TimeoutException or DbException;

    /// <summary>Returns the message without a stack trace. Orleans puts a whole exception into the message of a rejected call.</summary>
    public static string Brief(this Exception failure) =>
        UnreachedSilo.Match(failure.Message) is { Success: true } silo
            ? $"The silo at {silo.Groups["address"]} does not accept connections."
            : failure.Message.Split([$"{Environment.NewLine}   at ", " See InnerException"], 2, StringSplitOptions.None)[0];

    /// <summary>Returns true for an exception that no fault or input should cause. A stopping silo disposes what is in use.</summary>
    public static bool IsUnexpected(this Exception failure) =>
        failure
            is NullReferenceException
                or InvalidCastException
                or IndexOutOfRangeException
                or KeyNotFoundException
                or ArgumentException
                or ArithmeticException
                or UnreachableException
                or InvariantBrokenException
                or (InvalidOperationException and not ObjectDisposedException);
}
