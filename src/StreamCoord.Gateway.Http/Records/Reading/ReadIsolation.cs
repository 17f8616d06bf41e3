using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The parameter with which a reader requests records that are not committed, and their marks.</summary>
internal static class ReadIsolation
{
    public static ApiParameter Parameter { get; } =
        new(
            "isolation",
            ParameterKind.Text,
            "read_committed (the default); read_uncommitted adds aborted and pending records, marked by transaction."
        );

    public static IsolationLevel Of(HttpContext context) =>
        RequestParameters.Choice(context, Parameter.Name, "read_committed", TransactionMarks.Isolation) == TransactionMarks.Isolation
            ? IsolationLevel.ReadUncommitted
            : IsolationLevel.ReadCommitted;

    /// <summary>One of <see cref="TransactionMarks"/> for the last batch; null if it is committed.</summary>
    public static string? Mark(this TransactionOutcomes outcomes) =>
        outcomes.Current switch
        {
            TransactionOutcome.Aborted => TransactionMarks.Aborted,
            TransactionOutcome.Pending => TransactionMarks.Pending,
            _ => null,
        };
}
