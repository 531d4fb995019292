namespace Orders;

public sealed record ProcessStatus(bool IsLeader, double LagSeconds, int ReservationAttempts);
