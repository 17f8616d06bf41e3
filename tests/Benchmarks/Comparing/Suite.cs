namespace StreamCoord.Benchmarks.Comparing;

/// <summary>The workloads of one protocol.</summary>
/// <param name="Protocol">Kafka or ZooKeeper.</param>
/// <param name="FirstWrite">Writes once to an endpoint. Throws while the server is not ready.</param>
/// <param name="WarmUp">Runs the common request paths, so that the server compiles them before the first workload.</param>
/// <param name="Workloads">The workloads in running order. None depends on another.</param>
internal sealed record Suite(string Protocol, Action<string> FirstWrite, Action<Trial> WarmUp, Workload[] Workloads);

/// <summary>A measurement that <c>--only</c> can select.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Run">Measures one turn.</param>
/// <param name="IsOptional">True if it runs only when selected.</param>
/// <param name="RunsOnce">True if it has one turn in a round, because it has a fixed size instead of a duration.</param>
internal sealed record Workload(string Name, Action<Trial> Run, bool IsOptional = false, bool RunsOnce = false);
