using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The problems that a caller may see, as the API's models. Those that it may not see are counted.</summary>
internal static class ProblemView
{
    private const int ProblemsMax = 50;

    public static IReadOnlyList<Problem> For(HttpContext context, IReadOnlyList<ClusterProblem> all) =>
        Of(all, problem => MaySee(context, problem));

    /// <summary>For a caller who has not logged in although ACLs apply. It sees the problems of silos and storage.</summary>
    public static IReadOnlyList<Problem> ForAnyone(IReadOnlyList<ClusterProblem> all, bool hidesNames) =>
        Of(
            [
                .. all.Select(problem =>
                    hidesNames && problem.Kind.HasNames
                        ? problem with
                        {
                            Message = $"The cluster lists the problem {problem.Kind.Name}.",
                            Command = "problems",
                        }
                        : problem
                ),
            ],
            problem => problem.Kind.SubjectKind is SubjectKinds.Broker or SubjectKinds.Cluster or SubjectKinds.Tier,
            "Further problems, which 'streamcoord problems' shows after a login"
        );

    public static IReadOnlyList<Problem> Of(
        IReadOnlyList<ClusterProblem> all,
        Func<ClusterProblem, bool> isVisible,
        string hidden = "Problems that your permissions hide"
    )
    {
        ClusterProblem[] visible = [.. all.Where(isVisible)];
        return
        [
            .. visible.Take(ProblemsMax).Select(ModelOf),
            .. Rest(visible.Length - ProblemsMax, "Problems not listed"),
            .. Rest(all.Count - visible.Length, hidden),
        ];

        static Problem[] Rest(int count, string title) =>
            count > 0 ? [new(new Subject(SubjectKinds.Cluster, ""), $"{title}: {count}.")] : [];
    }

    private static bool MaySee(HttpContext context, ClusterProblem problem) =>
        (problem.Topic is null || context.AllowsTopic(AclOperation.Describe, problem.Topic))
        && problem.Kind.SubjectKind switch
        {
            SubjectKinds.Topic => context.AllowsTopic(AclOperation.Describe, problem.Subject),
            SubjectKinds.Group or SubjectKinds.Queue => context.AllowsGroup(AclOperation.Describe, problem.Subject),
            SubjectKinds.Transaction => context
                .Features.Get<HttpCaller>()
                ?.Allows(AclOperation.Describe, AclResourceType.TransactionalId, problem.Subject) != false,
            SubjectKinds.Team when context.Features.Get<HttpCaller>()?.Requester.Has(Role.Prefix + problem.Subject) == true => true,
            _ => context.AllowsCluster(AclOperation.Describe),
        };

    private static Problem ModelOf(ClusterProblem problem) =>
        new(new Subject(problem.Kind.SubjectKind, problem.Subject), problem.Message)
        {
            Kind = problem.Kind.Name,
            IsCritical = problem.Kind.IsCritical,
            Effect = problem.Kind.Effect,
            Command = problem.Command is { } command ? $"streamcoord {command}" : null,
            AgeSeconds = problem.AgeMs / 1_000,
        };
}
