using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Shows the tasks of a Kafka Streams application, for <c>groups describe --tasks</c>.</summary>
internal static class StreamsTasks
{
    public static async Task DescribeAsync(Invocation call, string group)
    {
        TopologySummary topology = await call.SendAsync(GroupApi.Topology(group));
        List<TaskSummary> tasks = await call.ListAllAsync(GroupApi.Tasks(group));
        var result = new
        {
            group,
            topology.State,
            topology.Problem,
            Tasks = tasks,
        };
        call.Print(result, () =>
        {
            if (topology.Problem is { } problem)
            {
                call.Terminal.Note($"Streams group '{group}' has no tasks. {problem}");
                return;
            }
            var columns = new Columns("TASK", "LAG", "OWNER", "STANDBYS", "MOVING-TO");
            foreach (TaskSummary task in tasks)
            {
                columns.Add(
                    task.Id,
                    task is { IsLagIncomplete: false, UncommittedRecords: 0 } ? task.LagRecords : null,
                    task.Owner?.ClientId,
                    task.Standbys is [] ? null : string.Join(',', task.Standbys.Select(standby => standby.ClientId)),
                    task.MovingTo?.ClientId
                );
            }
            columns.WriteTo(call.Out);
        });
    }
}
