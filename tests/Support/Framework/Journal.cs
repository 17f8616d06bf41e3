namespace StreamCoord.TestSupport.Framework;

/// <summary>
/// The file in which a test process lists what it has done so far. The scripts report from it, and an interrupted soak resumes from it.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Each method adds one kind of line, with tabs between its fields. <c>tests/lib/report.sh</c> reads the fields by position.
/// </remarks>
public sealed class Journal(string path)
{
    private const int CaseField = 5;

    /// <summary>Keeps the lines of different threads apart.</summary>
    private readonly Lock _writing = new();

    /// <summary>The journal that the scripts named in <c>STREAMCOORD_TEST_JOURNAL</c>. Null in other runs, such as an IDE's.</summary>
    public static Journal? OfThisRun { get; } =
        Environment.GetEnvironmentVariable("STREAMCOORD_TEST_JOURNAL") is { Length: > 0 } named ? new Journal(named) : null;

    public void AddSiloStart() => Append("silo\n");

    /// <summary>A start without a result names the test that a crash or an exit has ended.</summary>
    public void AddStart(string caseId, string method) => Append($"started\t{caseId}\t{method}\n");

    /// <summary>Adds a failure that belongs to no test, such as that of a fixture's cleanup.</summary>
    public void AddError() => Append("error\n");

    /// <summary>Says that every test has run. The exit code cannot: a test may end the process with 0.</summary>
    public void AddEnd() => Append("end\n");

    /// <summary>Adds all results of a test case in one write, so that a theory is either listed whole or run again.</summary>
    public void Add(IEnumerable<Result> results) => Append(string.Concat(results.Select(Format)));

    /// <summary>The ids of the test cases that have results.</summary>
    public HashSet<string> ReadFinishedCases() =>
        File.Exists(path) ? [.. File.ReadLines(path).Select(line => line.Split('\t').ElementAtOrDefault(CaseField)).OfType<string>()] : [];

    private static string Format(Result result) =>
        FormattableString
            .Invariant(
                $"{result.Outcome}\t{result.Seconds:0.000}\t{result.Tier}\t{result.Method}\t{result.Seed}\t{result.CaseId}\t{result.Reason}"
            )
            .ReplaceLineEndings(" ") + "\n";

    private void Append(string lines)
    {
        lock (_writing)
        {
            File.AppendAllText(path, lines);
        }
    }

    /// <summary>How a test, or one row of a theory, ended.</summary>
    /// <param name="Outcome"><c>passed</c>, <c>failed</c> or <c>skipped</c>.</param>
    /// <param name="Seconds">The time that it took, without its fixtures.</param>
    /// <param name="Tier">Its tier.</param>
    /// <param name="Method">The method's full name.</param>
    /// <param name="Seed">The seed that repeats it. Empty if it used none.</param>
    /// <param name="CaseId">xUnit's id of the test case, which is the same in the next run.</param>
    /// <param name="Reason">Why it was skipped.</param>
    public sealed record Result(string Outcome, decimal Seconds, string Tier, string Method, string Seed, string CaseId, string Reason);
}
