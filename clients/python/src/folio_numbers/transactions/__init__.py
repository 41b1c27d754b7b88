"""Ties draws to a database transaction, with any driver."""

from .aio import AsyncDraws as AsyncDraws
from .aio import AsyncFolioTransactions as AsyncFolioTransactions
from .blocking import Draws as Draws
from .blocking import FolioTransactions as FolioTransactions
from .caller import NumberProblem as NumberProblem
from .replays import ReplayError as ReplayError
from .replays import ReplayReason as ReplayReason
from .settling import NumberFate as NumberFate
from .settling import Settlement as Settlement
from .settling import UnsettledNumber as UnsettledNumber
